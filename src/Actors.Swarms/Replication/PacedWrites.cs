using System.Text;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>Writes at a steady rate, whatever the answers take. The constructor waits for the first answer.</summary>
internal sealed class PacedWrites
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly Simulation _simulation;
    private readonly SimGroup _group;
    private readonly List<TimeSpan?> _took = [];
    private bool _isStopped;

    public PacedWrites(Simulation simulation, SimGroup group, TimeSpan interval)
    {
        (_simulation, _group) = (simulation, group);
        simulation.AddNode("paced", context =>
        {
            var props = GroupClient.Props(group.Settings.Id, group.Nodes, default, context.Peers, context.Clock, new ClientSettings());
            Client = context.ActorOf(props, "client");
            Repeat();

            void Repeat()
            {
                if (_isStopped)
                    return;
                Write();
                context.After(interval, Repeat);
            }
        });
        simulation.RunUntil(() => group.LastAnswered > 0, Limit);
    }

    public IActorRef Client { get; private set; } = ActorRefs.Nobody;

    public void Stop() => _isStopped = true;

    /// <summary>The times of the writes that begin within <paramref name="duration"/>. A failed one has the largest value.</summary>
    public List<TimeSpan> Measure(TimeSpan duration)
    {
        var first = _took.Count;
        _simulation.RunFor(duration);
        var count = _took.Count - first;
        _simulation.RunUntil(() => _took.IndexOf(null, first, count) < 0, Limit);
        return _took.GetRange(first, count).ConvertAll(took => took!.Value);
    }

    private void Write()
    {
        var (number, began) = (_took.Count, _simulation.Now);
        var put = new KeyValueCommand { Op = KeyValueOp.Put, Key = "paced"u8.ToArray(), Value = Encoding.UTF8.GetBytes($"{number}") };
        _took.Add(null);
        Client.Tell(new Submit(KeyValueCodec.WriteCommand(put), default, null, OnReply), ActorRefs.NoSender);

        void OnReply(GroupReply reply)
        {
            _group.OnAnswer(reply);
            _took[number] = reply.Outcome is Outcome.Ok ? _simulation.Now - began : TimeSpan.MaxValue;
        }
    }
}
