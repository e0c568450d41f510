using Actors.Calls;
using Actors.Wire;
using CsCheck;

namespace Actors.Application.Tests;

public sealed class CallFrameTests
{
    private static readonly Gen<string> Texts = Gen.String[Gen.Char['\0', '\ud7ff'], 0, 200];

    [Fact]
    public void A_request_is_read_as_written_and_fits_its_bound() => Gen.Select(Gen.Long, Texts, Gen.Byte.Array[0, 300], Gen.Bool).Sample(
        (number, text, bytes, flag) =>
        {
            var frame = Request(number, text, bytes, flag);
            var written = frame.Encode();
            Assert.InRange(written.Length, 0, frame.MaxLength);
            new FieldWriter(written).Text(99, "of a later release");

            Assert.Equivalent(frame, CallFrame.Read(written.Memory), strict: true);
        });

    [Fact]
    public void The_fields_keep_their_numbers()
    {
        var frame = Request(number: 2, "t", [3], isForwarded: true);
        frame.Reason = "w";
        frame.IsOverload = true;
        frame.Timeout = 4;
        frame.ShardCount = 5;

        const string Expected = "0801 1002 1802 220172 2802 320174 3802 420174 4A0103 520173 5801 620170 6A0177 7001 7802 800104 880105";
        Assert.Equal(Expected.Replace(" ", "", StringComparison.Ordinal), Convert.ToHexString(frame.Encode().Written));
    }

    [Fact]
    public void Any_bytes_are_a_frame_or_malformed() =>
        Gen.Byte.Array[0, 30].Sample(bytes => Record.Exception(() => CallFrame.Read(bytes)) is null or MalformedException, iter: 2_000);

    private static CallFrame Request(long number, string text, byte[] bytes, bool isForwarded) => new()
    {
        Kind = FrameKind.Request,
        Sequence = number,
        Call = number,
        Region = "r",
        RegionUid = number,
        Entity = text,
        Serializer = (int)number,
        Manifest = text,
        Payload = bytes,
        Sender = "s",
        IsForwarded = isForwarded,
        TraceParent = "p",
        NodeUid = number,
    };
}
