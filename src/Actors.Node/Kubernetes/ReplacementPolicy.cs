namespace Actors.Node.Kubernetes;

/// <summary>The next step of a roll-out. With neither pods nor a wait, all pods are up to date and serve.</summary>
internal sealed record Replacement(IReadOnlyList<Pod> Pods, string? Wait)
{
    public static Replacement Of(params IReadOnlyList<Pod> pods) => new(pods, Wait: null);

    public static Replacement Waiting(string? line) => new([], line);
}

/// <summary>Decides which outdated pods to delete now. It has no state, so a roll-out can be interrupted anywhere.</summary>
internal static class ReplacementPolicy
{
    /// <param name="staying">The number of pods that must exist and serve. Those with higher ordinals leave the cluster.</param>
    /// <param name="chosen">The uid of the pod that a job has last chosen. It may still delete that pod, so no other may stop.</param>
    public static Replacement Decide(IReadOnlyList<Pod> pods, int staying, string chosen)
    {
        var stopped = pods.Where(pod => pod is { IsOutdated: true, IsRunning: false, IsTerminating: false }).ToList();
        stopped.RemoveAll(pod => WouldCrash(pod, pods));
        if (stopped.Count > 0)
            return Replacement.Of(stopped);

        // The others still count a terminating node as a voter.
        if (pods.FirstOrDefault(pod => pod.IsTerminating) is { } ending)
            return Replacement.Waiting($"waits for {ending.Name} to end");
        var members = pods.Where(pod => pod.Ordinal < staying).ToList();
        if (members.Count < staying)
            return Replacement.Waiting($"waits for {staying} pods, and Kubernetes has made {members.Count}");
        if (pods.FirstOrDefault(pod => pod.Uid == chosen) is { } last)
            return last.IsRunning ? FirstThatCanStop([last]) : Replacement.Of(last);

        var outdated = members.Where(pod => pod.IsOutdated && !WouldCrash(pod, pods)).ToList();
        var failing = members.Find(pod => !pod.IsOutdated && !pod.Serves);

        // A replaced pod may need those that do not serve. It has no such excuse for taking a serving one away.
        if (failing is not null)
            outdated.RemoveAll(pod => pod.Serves);
        if (outdated.Count > 0)
            return FirstThatCanStop([.. outdated.OrderBy(pod => pod.Serves).ThenByDescending(pod => pod.Ordinal)]);
        failing ??= pods.FirstOrDefault(pod => !pod.IsOutdated && pod.Crashes && members.Exists(member => member.IsOutdated));
        return Replacement.Waiting(failing is null ? null : $"waits for {failing.Name} to serve: {failing.WhyNotServing}");
    }

    // The restart of an old container must not turn a stopped roll-out into an outage.
    private static bool WouldCrash(Pod outdated, IReadOnlyList<Pod> pods)
    {
        var replaced = pods.Where(pod => !pod.IsOutdated && pod.Created > outdated.Created).ToList();
        return replaced.Count > 0 && replaced.TrueForAll(pod => pod.Crashes);
    }

    private static Replacement FirstThatCanStop(List<Pod> pods) => pods.Find(pod => pod.WhyNeeded is null) is { } free
        ? Replacement.Of(free)
        : Replacement.Waiting($"waits until {pods[0].Name} can stop: {pods[0].WhyNeeded}");
}
