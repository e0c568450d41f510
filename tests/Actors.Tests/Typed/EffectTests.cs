using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

public sealed class EffectTests
{
    [Fact]
    public async Task A_command_whose_effect_is_too_large_is_refused()
    {
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => new TypedGroup<string, long>(new AppliedGroup(new Mailer())).SubmitAsync(new string('x', 8_000)));
        Assert.EndsWith("an effect of 8004 bytes is over the limit of 8000", e.Message, StringComparison.Ordinal);
    }
}
