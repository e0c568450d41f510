using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Hides the late answers to reads from the checks of messages, in a run that parks reads.</summary>
/// <remarks>A parked read is answered after its confirmation or lease has passed. The check of the history still sees its value.</remarks>
internal sealed class LateReads
{
    public bool AreHidden { get; set; }

    public Replies Filter(Replies m) => AreHidden && m.Number == 0
        ? m with { Items = [.. m.Items.Where(reply => reply.Kind is not (RequestKind.Read or RequestKind.BarrierRead))] }
        : m;
}
