using Actors.Calls;
using Actors.Flow;

namespace Actors.Application.Tests.Flow;

/// <summary>One connection in virtual time. The test holds the lock, so only it lets waiting calls pass.</summary>
[Gate]
public sealed class FlowControlTests : IFlowOutput, IDisposable
{
    private const int Large = 100_000;

    private readonly Lock _lock = new();
    private readonly VirtualTimer _time = new();
    private readonly FlowControl _flow;
    private readonly List<ModelCall> _calls = [];
    private readonly List<CallFrame> _written = [];
    private readonly List<long> _refused = [];

    public FlowControlTests()
    {
        _flow = new FlowControl(_lock, this, new ReplySizes(largest: 128_000), _time, "full");
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    public void Dispose() => _time.Dispose();

    [Fact]
    public void Large_replies_over_a_slow_link_stay_within_the_credit_and_all_arrive()
    {
        using var locked = _lock.EnterScope();
        for (var call = 0; call < 400; call++)
            Send($"{call % 20}");

        // 100 Mbit/s bring a reply in 8 ms.
        for (var answered = 0; answered < 400; answered++)
        {
            Assert.InRange((long)(_written.Count - answered) * Large, Large, FlowControl.MaxCredit + Large);
            _time.Pass(8);
            Answer(_written[answered], Large);
        }

        Assert.Empty(_refused);
    }

    [Fact]
    public void Ten_thousand_long_polls_of_one_entity_are_sent_and_more_leave_room_for_other_entities()
    {
        using var locked = _lock.EnterScope();
        for (var call = 0; call < 20_000; call++)
            Send("room", seconds: 600);
        _time.Pass(5_000);
        var polls = _written.Count;

        Send("other");

        Assert.InRange(polls, 10_000, 19_999);
        Assert.Equal("other", _written[^1].Entity);
        _calls[0].Ticket!.End();
        _calls[1].Ticket!.End();
        _time.Pass(100);
        Assert.InRange(_written.Count, polls + 2, polls + 3);
    }

    [Fact]
    public void A_call_that_cannot_wait_takes_the_waiting_calls_of_its_entity_along()
    {
        using var locked = _lock.EnterScope();
        _flow.Grant(1);
        foreach (var entity in (string[])["a", "a", "b", "a"])
            Send(entity);

        Send("a", Waiting.Never);

        Assert.Equal([0, 1, 3, 4], _written.Select(frame => frame.Call));
    }

    [Fact]
    public void A_waiting_call_is_not_repeated_and_after_its_cancellation_never_sent()
    {
        using var locked = _lock.EnterScope();
        _flow.Grant(1);
        Send("a");
        Send("a");
        Assert.Equal([false, true], _calls.Select(call => call.Ticket!.DelaysRepetition));

        _calls[1].Ticket!.End();
        Answer(_written[0], 1);
        _time.Pass(1_000);

        Assert.Single(_written);
        Assert.Null(_time.Due);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Each_call_is_sent_in_its_order_or_refused_or_cancelled_and_the_credit_comes_back(int seed)
    {
        using var locked = _lock.EnterScope();
        var random = new Random(seed);
        HashSet<long> cancelled = [];
        var answered = 0;
        _flow.Grant(random.Next(1, 1 << 20));
        for (var step = 0; step < 5_000; step++)
        {
            switch (random.Next(10))
            {
                case < 6: Send($"{random.Next(8)}", (Waiting)Math.Max(0, random.Next(-100, 3)), seconds: 2); break;
                case 6 when answered < _written.Count: Answer(_written[answered++], random.Next(Large)); break;
                case 7 when _calls.Count > 0: Cancel(_calls[random.Next(_calls.Count)]); break;
                default: _time.Pass(random.Next(20)); break;
            }
        }

        for (; answered < _written.Count || _time.Due is not null; _time.Pass(10))
        {
            if (answered < _written.Count)
                Answer(_written[answered++], 1);
        }

        var sent = _written.ConvertAll(frame => frame.Call);
        Assert.All(_written.GroupBy(frame => frame.Entity, frame => frame.Call), lane => Assert.Equal(lane.Distinct().Order(), lane));
        Assert.Empty(sent.Intersect(_refused));
        Assert.Equal(_calls.Count, sent.Union(_refused).Union(cancelled).Count());
        _flow.Grant(1);
        Send("last");
        Assert.Equal(("last", 0), (_written[^1].Entity, _flow.WaitingTellBytes));

        void Cancel(ModelCall call)
        {
            cancelled.Add(call.Number);
            call.Ticket?.End();
        }
    }

    bool IFlowOutput.Write(CallFrame frame)
    {
        _written.Add(frame);
        return true;
    }

    void IFlowOutput.Refuse(IOpenCall call, CallRefusal refusal) => _refused.Add(call.Number);

    private void Send(string entity, Waiting waiting = Waiting.OrIsRefused, double seconds = 10)
    {
        var call = new ModelCall(_time, _calls.Count, seconds);
        _calls.Add(call);
        if (_flow.Send(new CallFrame { Kind = FrameKind.Request, Entity = entity, Call = call.Number }, call, waiting) is null)
            _refused.Add(call.Number);
    }

    private void Answer(CallFrame request, int bytes) => _calls[(int)request.Call].Ticket!.OnAnswer(bytes);
}
