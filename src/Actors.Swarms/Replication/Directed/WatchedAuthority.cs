using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>A node's client of the directory. It shows each request to the invariants at the moment when it is made.</summary>
internal sealed class WatchedAuthority(IViewAuthority inner, ViewInvariants invariants) : IViewAuthority
{
    public void Ask(AuthorityRequest request, TimeSpan timeout, Action<AuthorityReply> complete)
        => inner.Ask(request, timeout, invariants.OnAsk(request) + complete);

    public void Ask(ReadEpochs request, TimeSpan timeout, Action<IReadOnlyList<Epoch>?> complete)
        => inner.Ask(request, timeout, invariants.OnAsk(request) + complete);
}
