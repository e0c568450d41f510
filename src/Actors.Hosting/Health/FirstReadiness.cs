namespace Actors.Hosting;

/// <summary>Keeps a new process out of service until each of its features can serve.</summary>
/// <remarks>A later pause does not count. It usually hits all nodes at once, and a balancer without nodes helps nobody.</remarks>
/// <param name="askFeatures">See <see cref="NodeFeature.WhyStartingAsync"/>.</param>
internal sealed class FirstReadiness(Func<IEnumerable<Task<string?>>> askFeatures)
{
    private volatile bool _hasServed;

    public async Task<IReadOnlyList<string>> WhyNotYetAsync()
    {
        if (_hasServed)
            return [];
        var answers = await Task.WhenAll(askFeatures()).ConfigureAwait(false);
        List<string> reasons = [.. answers.OfType<string>()];
        if (reasons.Count == 0)
            _hasServed = true;
        return reasons;
    }
}
