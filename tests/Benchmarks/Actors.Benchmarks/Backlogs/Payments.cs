using Actors.Typed;

namespace Actors.Benchmarks.Backlogs;

/// <summary>An outside call of 300 ms, with a result for its account.</summary>
internal sealed class Payments : IEffectHandler<long, AccountCommand>
{
    public async Task<AccountCommand?> HandleAsync(Effect<long> effect, CancellationToken cancellation)
    {
        await Task.Delay(300, cancellation);
        return new Credit(effect.Value);
    }
}
