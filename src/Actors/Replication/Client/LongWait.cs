using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication.Client;

/// <summary>A caller has waited so long for an answer or a failure. The dashboard hears it on the event stream.</summary>
/// <param name="Group">The group of a command. Null for the ask of an entity.</param>
internal sealed record LongWait(GroupId? Group, TimeSpan Time) : INoSerializationVerificationNeeded
{
    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(200);

    public static void Report(EventStream events, GroupId? group, TimeSpan time)
    {
        if (time >= Least)
            events.Publish(new LongWait(group, time));
    }
}
