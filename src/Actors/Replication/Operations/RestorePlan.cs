using System.IO.Hashing;
using System.Text;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>Names the only restore of a cluster that may close a group, and says how it treats the rows. It is replicated state.</summary>
/// <param name="Id">The id of that restore; 0 when none may begin.</param>
/// <param name="Fence">A fencing token: a revision of the group at which the sender still had the lock of the backups.</param>
internal sealed record RestorePlan(UInt128 Id, long Fence = 0)
{
    private const int MostTargets = 8_000;      // a plan must fit an entry

    private static readonly byte[] Key = [StateSpace.CoreSpace, 7];

    /// <summary>True when the restore removes the keys that the group has.</summary>
    public bool Replaces { get; init; }

    private long[] TargetHashes { get; init; } = [];

    /// <summary>Null before the first plan.</summary>
    public static RestorePlan? In(StateSpace space) => space.GetFull(Key) is { } stored ? Of(Operation.Decode(stored)) : null;

    public static RestorePlan Of(in Operation operation)
    {
        var r = new ByteReader(operation.Content);
        return new RestorePlan(operation.Backup, operation.Revision)
        {
            Replaces = r.Bool(),
            TargetHashes = ByteReader.Array(ref r, sizeof(long), (ref each) => each.Int64()),
        };
    }

    /// <summary>Names the groups and keyspaces that are restored together with this group, all under their own names.</summary>
    public RestorePlan WithTargets(IEnumerable<string> names) => this with { TargetHashes = [.. names.Take(MostTargets).Select(HashOf)] };

    /// <summary>True when both ends of a channel to this target go back to the same moment.</summary>
    public bool Restores(string target) => TargetHashes.Contains(HashOf(target));

    public void SaveTo(StateSpace space) => space.Set(Key, ToOperation().Encode());

    public Operation ToOperation()
    {
        var w = new ByteWriter();
        w.Bool(Replaces);
        w.Int32(TargetHashes.Length);
        foreach (var hash in TargetHashes)
            w.Int64(hash);
        return Operation.PlanRestore(Id, Fence, w.Memory);
    }

    private static long HashOf(string name) => unchecked((long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(name)));
}
