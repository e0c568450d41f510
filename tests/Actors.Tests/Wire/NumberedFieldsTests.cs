using Actors.Wire;
using CsCheck;
using Google.Protobuf;

namespace Actors.Tests.WireTests;

public sealed class NumberedFieldsTests
{
    private static readonly Gen<(int Number, object Value)[]> Messages = Gen.Select(
        Gen.OneOf(Gen.Int[1, 20], Gen.Int[1, FieldWriter.MaxNumber]),
        Gen.OneOf(
            Gen.Long.Select(value => (object)value),
            Gen.Bool.Select(value => (object)value),
            Gen.String[Gen.Char['\0', '\ud7ff'], 0, 100].Select(value => (object)value),
            Gen.Byte.Array[0, 300].Select(value => (object)value))).Array[0, 10];

    [Fact]
    public void The_bytes_are_those_of_Protocol_Buffers() => Messages.Sample(fields =>
    {
        using var expected = new MemoryStream();
        using var oracle = new CodedOutputStream(expected);
        foreach (var (number, value) in fields)
        {
            oracle.WriteTag(number, value is long or bool ? WireFormat.WireType.Varint : WireFormat.WireType.LengthDelimited);
            switch (value)
            {
                case long whole: oracle.WriteInt64(whole); break;
                case bool flag: oracle.WriteBool(flag); break;
                case string text: oracle.WriteString(text); break;
                case byte[] bytes: oracle.WriteBytes(ByteString.CopyFrom(bytes)); break;
            }
        }

        oracle.Flush();
        Assert.Equal(expected.ToArray(), Encode(fields));
    }, iter: 1_000);

    [Fact]
    public void A_reader_gets_the_fields_that_it_knows_and_skips_the_others() => Messages.Sample(fields =>
    {
        var reader = new FieldReader(Encode(fields));
        foreach (var (number, value) in fields)
        {
            Assert.True(reader.Next());
            Assert.Equal(number, reader.Number);
            if (number % 2 == 0)
                continue;
            object read = value switch
            {
                long => reader.Int64(),
                bool => reader.Bool(),
                string => reader.Text(),
                _ => reader.Bytes().ToArray(),
            };
            Assert.Equal(value, read);
        }

        Assert.False(reader.Next());
    }, iter: 1_000);

    [Fact]
    public void Any_bytes_are_read_or_refused_as_malformed() => Gen.OneOf(Gen.Byte, Gen.Byte[0, 10]).Array[0, 30]
        .Sample(bytes => Record.Exception(() => ReadTexts(bytes)) is null or MalformedException, iter: 2_000);

    [Theory]
    [InlineData("0A")]                          // no length
    [InlineData("0A0261")]                      // too few bytes
    [InlineData("0A8080808010")]                // a length beyond 32 bits
    [InlineData("0A80808080808080808002")]      // and beyond 64
    [InlineData("0200")]                        // field 0
    [InlineData("0B00")]                        // another wire type
    [InlineData("0801")]                        // a number in place of the text
    public void A_broken_field_is_refused(string hex) => Assert.Throws<MalformedException>(() => ReadTexts(Convert.FromHexString(hex)));

    private static void ReadTexts(byte[] bytes)
    {
        for (var field = new FieldReader(bytes); field.Next();)
            field.Text();
    }

    private static byte[] Encode((int Number, object Value)[] fields) => FieldWriter.Encode(writer =>
    {
        foreach (var (number, value) in fields)
        {
            switch (value)
            {
                case long whole: writer.Int64(number, whole); break;
                case bool flag: writer.Bool(number, flag); break;
                case string text: writer.Text(number, text); break;
                case byte[] bytes: writer.Bytes(number, bytes); break;
            }
        }
    });
}
