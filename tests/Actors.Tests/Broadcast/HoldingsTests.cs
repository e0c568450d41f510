using Actors.Broadcast;
using Actors.Membership;
using CsCheck;

namespace Actors.Tests.BroadcastTests;

public sealed class HoldingsTests
{
    private static readonly ParticipantId[] Senders = [new(new NodeId("n1"), 1), new(new NodeId("n2"), 1)];

    [Fact]
    public void An_acknowledgement_costs_one_check_however_many_messages_wait()
    {
        var (holdings, all) = (new Holdings(), HolderQuorum.AllOf(0b111));
        var ids = Enumerable.Range(1, 1_000).Select(number => new MessageId(Senders[0], number)).ToList();
        ids.ForEach(id => holdings.Add(new Item(id, [], default), 0b001, TimeSpan.Zero));
        Assert.Empty(holdings.TakeReady(all));
        var before = holdings.Checks;

        foreach (var id in ids)
        {
            holdings.Add(id, 0b010, TimeSpan.Zero);
            Assert.Empty(holdings.TakeReady(all));
        }

        Assert.Equal(ids.Count, holdings.Checks - before);
        Assert.Equal(ids, holdings.TakeReady(HolderQuorum.AllOf(0b011)).Select(item => item.Id));
    }

    [Fact]
    public void The_ready_messages_are_those_that_a_check_of_all_messages_finds() =>
        Gen.Select(Gen.Int[0, 8], Gen.Int[0, 1], Gen.Int[1, 4], Gen.ULong[0, 7]).Array[1, 60].Sample(steps =>
        {
            var (holdings, quorum) = (new Holdings(), new HolderQuorum(0b111, 2));
            var model = new Dictionary<MessageId, (bool IsHere, ulong Members)>();
            foreach (var (kind, sender, number, members) in steps)
            {
                var id = new MessageId(Senders[sender], number);
                var known = model.GetValueOrDefault(id);
                switch (kind)
                {
                    case 0 or 1:
                        holdings.Add(new Item(id, [], default), members, TimeSpan.Zero);
                        model[id] = (true, known.Members | members);
                        break;
                    case 2:
                        holdings.Add(id, members, TimeSpan.Zero);
                        model[id] = (known.IsHere, known.Members | members);
                        break;
                    case 3:
                        holdings.AddUpTo(id.Origin, number, members);
                        foreach (var each in model.Keys.Where(each => each.Origin == id.Origin && each.Sequence <= number).ToList())
                            model[each] = (model[each].IsHere, model[each].Members | members);
                        break;
                    case 4:
                        holdings.Remove(id);
                        model.Remove(id);
                        break;
                    case 5:
                        quorum = new HolderQuorum(members, sender + 1);
                        break;
                    case 6:
                        var upTo = model.Keys.Where(each => each.Origin == id.Origin && each.Sequence <= number)
                            .OrderBy(each => each.Sequence).ToList();
                        Assert.Equal(upTo.Where(each => model[each].IsHere), holdings.TakeUpTo(id.Origin, number).Select(item => item.Id));
                        upTo.ForEach(each => model.Remove(each));
                        break;
                    default:
                        var ready = model.Keys.Where(each => model[each].IsHere && quorum.IsMetBy(model[each].Members))
                            .OrderBy(each => each.Origin).ThenBy(each => each.Sequence).ToList();
                        Assert.Equal(ready, holdings.TakeReady(quorum).Select(item => item.Id));
                        ready.ForEach(each => model.Remove(each));
                        break;
                }
            }
        });
}
