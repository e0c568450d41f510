using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;

namespace Actors.TestKit;

/// <summary>Stands for the movers whose process stopped just before they sent a step. Such a step arrives when its group has just sealed or opened a range, perhaps in a later hand-over.</summary>
/// <remarks>Random pauses seldom end within these few milliseconds. So this mover repeats steps that other movers have sent.</remarks>
/// <param name="random">Chooses the steps.</param>
internal sealed class SleepyMover(SeededRandom random)
{
    /// <summary>A repeated step is among so many of the last steps of its group.</summary>
    private const int Reach = 6;

    private readonly Dictionary<GroupId, List<byte[]>> _steps = [];

    /// <summary>Notes a step that a group has applied. The chunks of a copy and the removals would crowd out all other steps.</summary>
    public void Note(GroupId group, byte[] step)
    {
        if ((RangeStepKind)step[0] is RangeStepKind.Add or RangeStepKind.Clean)
            return;
        _steps.TryAdd(group, []);
        _steps[group].Add(step);
    }

    /// <summary>Sends an earlier step to its group again.</summary>
    public void Wake(IReplicatedGroup group)
    {
        if (_steps.TryGetValue(group.Id, out var steps))
            _ = group.SubmitAsync(steps[^(1 + random.Next(Math.Min(Reach, steps.Count)))]);
    }
}
