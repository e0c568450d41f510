using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.GroupDirectory;

/// <summary>After an operator accepted a loss of the directory, the directory may lack its latest views. It then asks the members before it changes a view.</summary>
/// <remarks>
/// Every later active view keeps a member that served in the view before it, and that member has durably joined the later view. So the newest record is known when all serving
/// members of the newest known view have answered, and none of them knows a later one. Until then, only an operator can decide on the group.
/// </remarks>
internal static class Recollection
{
    /// <summary>The lost directory may have begun views that no member knows. The next epoch skips so many, to be beyond them.</summary>
    public const long EpochsSkipped = 1_000;

    private static readonly byte[] LossKey = "l"u8.ToArray();       // set after a loss: a group without a record may have existed before it

    /// <summary>Marks the records of all groups as doubtful.</summary>
    public static void Begin(IStateSpace state)
    {
        state.Put(LossKey, [1]);
        foreach (var (key, _) in state.Scan("g"u8.ToArray(), "h"u8.ToArray()).ToList())
            state.Put(Key(Encoding.ASCII.GetString(key.AsSpan(1))), Encode([]));
    }

    /// <summary>Ends the doubt about a group's record.</summary>
    public static void End(IStateSpace state, GroupId group) => state.Delete(Key(group.Value));

    /// <summary>True when the group's record, or its absence, is in doubt.</summary>
    public static bool IsNeeded(IStateReader state, GroupId group, GroupRecord? record)
        => record is null ? state.Get(LossKey) is not null : state.Get(Key(group.Value)) is not null;

    /// <summary>The members that must still tell what they know before the group's view may change. Empty when there is no doubt.</summary>
    public static IReadOnlyList<MemberId> Awaited(IStateReader state, GroupId group, GroupRecord? record)
        => record is not null && state.Get(Key(group.Value)) is { } heard ? Missing(record, Decode(heard)) : [];

    /// <summary>Applies a request to a record that is in doubt.</summary>
    public static GroupRecord? Apply(IStateSpace state, AuthorityRequest request, GroupRecord? record, long index, out string refusal)
    {
        refusal = "";
        switch (request)
        {
            case TellRecord m:
                return Hear(state, m, record);
            case GoOnFrom m when record is not null:
                var known = m.Expected > record.Epoch ? record with { Epoch = m.Expected } : record;
                var after = known.WithLoss(m with { Expected = known.Epoch }, index, out refusal);
                if (refusal.Length > 0)
                    return record;
                state.Delete(Key(m.Group.Value));
                return Beyond(after);
            default:
                return record;
        }
    }

    private static GroupRecord Hear(IStateSpace state, TellRecord m, GroupRecord? record)
    {
        var newest = record is null || m.Record.Epoch > record.Epoch || (m.Record.Epoch == record.Epoch && m.Record.Joined.Count > record.Joined.Count) ? m.Record : record;
        var heard = state.Get(Key(m.Group.Value)) is { } bytes ? Decode(bytes) : [];
        if (!heard.Contains((m.Node, m.Incarnation)))
            heard.Add((m.Node, m.Incarnation));
        if (Missing(newest, heard).Count > 0)
        {
            state.Put(Key(m.Group.Value), Encode(heard));
            return newest;
        }

        state.Delete(Key(m.Group.Value));
        return Beyond(newest with { Serving = Serving(newest), Joined = [] });
    }

    private static GroupRecord Beyond(GroupRecord record)
    {
        var epoch = new Epoch(record.Epoch.Value + EpochsSkipped);
        return record with { Epoch = epoch, Losses = record.IsAfterLoss ? [.. record.Losses.SkipLast(1), record.Losses[^1] with { At = record.Losses[^1].At with { Epoch = epoch } }] : record.Losses };
    }

    private static List<MemberId> Missing(GroupRecord record, List<(NodeId Node, Incarnation Folder)> heard)
        => [.. record.View.Members.Intersect(Serving(record)).Where(id => !heard.Contains((id.Node, id.Incarnation)))];

    private static IReadOnlyList<MemberId> Serving(GroupRecord record) => record.IsActive ? record.View.Members : record.Serving;

    private static byte[] Key(string group) => Encoding.ASCII.GetBytes($"u{group}");

    private static byte[] Encode(List<(NodeId Node, Incarnation Folder)> heard)
    {
        var writer = new ByteWriter();
        Fields.WriteIds(writer, heard.ConvertAll(h => new MemberId(h.Node, h.Folder, LogPosition.Zero)));
        return writer.ToArray();
    }

    private static List<(NodeId Node, Incarnation Folder)> Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return Fields.ReadIds(ref reader).ConvertAll(id => (id.Node, id.Incarnation));
    }
}
