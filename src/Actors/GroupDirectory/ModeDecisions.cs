using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.GroupDirectory;

/// <summary>The directory's decisions on changes of mode. The first request about a change entry decides on it, and gives up all earlier ones that are undecided.</summary>
internal static class ModeDecisions
{
    /// <summary>The level of the directory from which it decides on changes.</summary>
    public const byte Level = 2;

    /// <summary>The last change that was activated; null when there is none.</summary>
    public static ModeRecord? Latest(IStateReader state, GroupId group) => ModeRecord.Decode(state.Get(Key($"m{group}")));

    /// <summary>Activates a change and returns it, or gives it up and returns null.</summary>
    /// <param name="state">The state of the directory.</param>
    /// <param name="m">The request.</param>
    /// <param name="record">The group's record, unless it is in doubt. A directed group changes only in the view in which all members got the entry.</param>
    public static ModeRecord? Activate(IStateSpace state, ActivateChange m, GroupRecord? record)
    {
        var change = m.Change;
        if (!Decide(state, m.Group, LogEntry.FromFrame(change.First.Genesis).Hash, change.At))
            return null;
        if (m.From is ViewAuthority.Directory)
        {
            if (record?.Epoch != change.At.Epoch)
                return null;
            change = change with { First = record with { Epoch = change.Since } };
        }

        state.Put(Key($"m{m.Group}"), change.Encode());
        return change;
    }

    /// <summary>Notes that the entry is decided. False when it was before. The hash of the first entry tells groups apart that had the same name.</summary>
    public static bool Decide(IStateSpace state, GroupId group, UInt128 genesis, LogPosition entry)
    {
        var key = Key($"d{group} {genesis:x32}");
        var reader = new ByteReader(state.Get(key) ?? new byte[16]);
        if (entry <= Fields.ReadPosition(ref reader))
            return false;
        var writer = new ByteWriter();
        Fields.WritePosition(writer, entry);
        state.Put(key, writer.ToArray());
        return true;
    }

    private static byte[] Key(string text) => Encoding.ASCII.GetBytes(text);
}
