using Actors.Wire;

namespace Actors.Sharding;

/// <summary>Why the keys of one home wait for nodes or for their first shard.</summary>
/// <param name="Home">See <see cref="Shard.Home"/>.</param>
internal sealed record RegionWait(string Keyspace, string Home, string Line)
{
    private enum Field
    {
        Keyspace = 1,
        Home = 2,
        Line = 3,
    }

    public static RegionWait Decode(ReadOnlyMemory<byte> bytes)
    {
        var wait = new RegionWait(Keyspace: "", Home: "", Line: "");
        for (var field = new FieldReader(bytes); field.Next();)
        {
            wait = (Field)field.Number switch
            {
                Field.Keyspace => wait with { Keyspace = field.Text() },
                Field.Home => wait with { Home = field.Text() },
                Field.Line => wait with { Line = field.Text() },
                _ => wait,
            };
        }

        return wait;
    }

    public byte[] Encode() => FieldWriter.Encode(fields =>
    {
        fields.Text((int)Field.Keyspace, Keyspace);
        fields.Text((int)Field.Home, Home);
        fields.Text((int)Field.Line, Line);
    });
}
