using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The limits by which all replicas apply the entries of a group in the same way. They are part of view entries, because configuration files may differ between nodes.</summary>
/// <param name="MaxSessions">The number of sessions that are kept.</param>
/// <param name="SessionTimeoutMs">Log time in milliseconds after which an unused session expires.</param>
/// <param name="MaxTokens">The number of tokens that are remembered.</param>
/// <param name="TokenRetentionMs">Log time in milliseconds for which a token is remembered.</param>
internal sealed record GroupLimits(int MaxSessions, long SessionTimeoutMs, int MaxTokens, long TokenRetentionMs)
{
    public static GroupLimits Of(GroupSettings settings) => new(
        settings.MaxSessions,
        (long)settings.SessionTimeout.TotalMilliseconds,
        settings.MaxTokens,
        (long)settings.TokenRetention.TotalMilliseconds);

    public void Write(ByteWriter writer)
    {
        writer.Int32(MaxSessions);
        writer.Int64(SessionTimeoutMs);
        writer.Int32(MaxTokens);
        writer.Int64(TokenRetentionMs);
    }

    public static GroupLimits Read(ref ByteReader reader) => new(reader.Int32(), reader.Int64(), reader.Int32(), reader.Int64());
}

/// <summary>The payload of a view entry: the members, the commit rule and the limits.</summary>
internal sealed record ViewRecord(View View, CommitRule Rule, GroupLimits Limits)
{
    /// <summary>The largest number of members in a view. The same limit holds for learners.</summary>
    public const int MaxMembers = 32;

    /// <summary>The number of losses that are kept on record. These are the latest ones.</summary>
    public const int MaxLosses = 32;

    /// <summary>This bit beside the rule says that the trailing members follow. Other views keep their released bytes.</summary>
    private const byte HasTrailing = 0x80;

    /// <summary>The positions at which the group went on without lost entries, oldest first. Every later view repeats them.</summary>
    public IReadOnlyList<Loss> Losses { get; init; } = [];

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        Write(writer);
        return writer.ToArray();
    }

    public void Write(ByteWriter writer)
    {
        writer.Byte((byte)((byte)Rule | (View.Trailing.Count > 0 ? HasTrailing : 0)));
        Limits.Write(writer);
        Fields.WriteIds(writer, View.Members);
        Fields.WriteIds(writer, View.Learners);
        Fields.WriteLosses(writer, Losses);
        Fields.WriteNodes(writer, View.Nodes);
        if (View.Trailing.Count > 0)
            Fields.WriteIds(writer, View.Trailing);
    }

    public static ViewRecord Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload);
        return Read(ref reader);
    }

    public static ViewRecord Read(ref ByteReader reader)
    {
        var first = reader.Byte();
        var rule = (CommitRule)(first & ~HasTrailing);
        if (rule is not (CommitRule.All or CommitRule.Majority or CommitRule.One))
            throw new MalformedException($"a view has the unknown commit rule {first}");
        var limits = GroupLimits.Read(ref reader);
        var members = Fields.ReadIds(ref reader);
        if (members.Count == 0)
            throw new MalformedException("a view has no members");
        var view = new View(members, Fields.ReadIds(ref reader));
        var losses = Fields.ReadLosses(ref reader);
        view = view with { Nodes = Fields.ReadNodes(ref reader), Trailing = (first & HasTrailing) == 0 ? [] : Fields.ReadIds(ref reader) };
        return new ViewRecord(view, rule, limits) { Losses = losses };
    }
}
