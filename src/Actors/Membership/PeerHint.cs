using System.ComponentModel;
using Akka.Actor;

namespace Actors.Membership;

/// <summary>A membership event: <paramref name="Node"/> is gone or back. It is only a hint to look at the node, and never counts as a vote.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed record PeerHint(NodeId Node, bool Suspected) : INoSerializationVerificationNeeded;
