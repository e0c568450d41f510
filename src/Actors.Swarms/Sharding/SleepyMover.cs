using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>Stands for the movers whose process stopped just before they sent a step. Such a step arrives when its group has just sealed or opened a range, perhaps in a later hand-over.</summary>
/// <remarks>Random pauses seldom end within these few milliseconds. So this mover repeats steps that other movers have sent.</remarks>
/// <param name="random">Chooses the steps.</param>
internal sealed class SleepyMover(SeededRandom random)
{
    /// <summary>A repeated step is among so many of the last steps of its group.</summary>
    private const int Reach = 6;

    private readonly Dictionary<GroupId, List<byte[]>> _steps = [];
    private readonly Dictionary<GroupId, List<byte[]>> _removals = [];

    /// <summary>Notes a step that a group has applied. The chunks of a copy would crowd out all other steps.</summary>
    public void Note(GroupId group, byte[] step)
    {
        if ((RangeStepKind)step[0] is RangeStepKind.Add)
            return;
        var steps = (RangeStepKind)step[0] is RangeStepKind.Clean ? _removals : _steps;
        steps.TryAdd(group, []);
        steps[group].Add(step);
    }

    /// <summary>Sends an earlier step to its group again.</summary>
    public void Wake(IReplicatedGroup group) => Repeat(_steps, group);

    /// <summary>Sends an earlier removal again, to a group that is taking a range. That range may be the one that it gave away.</summary>
    public void WakeRemoval(IReplicatedGroup group) => Repeat(_removals, group);

    private void Repeat(Dictionary<GroupId, List<byte[]>> applied, IReplicatedGroup group)
    {
        if (applied.TryGetValue(group.Id, out var steps))
            _ = group.TrySubmitAsync(steps[^(1 + random.Next(Math.Min(Reach, steps.Count)))]);
    }
}
