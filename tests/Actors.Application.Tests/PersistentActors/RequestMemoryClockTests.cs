using Actors.Wire;
using Akka.Actor;
using CsCheck;

namespace Actors.Application.Tests;

/// <summary>A memory whose wall clock jumps. A failed property prints its seed.</summary>
public sealed class RequestMemoryClockTests : IDisposable
{
    private const int Capacity = 20;
    private const long Second = 1_000;
    private const long Minute = 60 * Second;
    private const long Hour = 60 * Minute;
    private const long Day = 24 * Hour;

    /// <summary>From a millisecond to two years, and each order of magnitude equally often.</summary>
    private static readonly Gen<long> Spans = Gen.Double[0, 36].Select(exponent => (long)Math.Pow(2, exponent));

    private readonly ActorSystem _system = ActorSystem.Create("clocks");

    private enum Act
    {
        Request,
        Repeat,
        Wait,
        Jump,
        Snapshot,
        SnapshotOfOldVersion,
        Recover,
    }

    public void Dispose() => _system.Dispose();

    [Fact, Gate]
    public Task No_request_counts_twice_and_the_snapshot_stays_small_and_safe_for_the_old_version() => InActorAsync(context =>
    {
        var acts = Gen.Frequency((6, Gen.Const(Act.Request)), (3, Gen.Const(Act.Wait)), (6, Gen.Enum<Act>()));
        Gen.Select(acts, Spans, Gen.Int[-1, 1]).Array[0, 600].Sample(Run, iter: 300);

        void Run((Act, long, int)[] steps)
        {
            var entity = new Entity(context);
            foreach (var (act, span, sign) in steps)
                Take(entity, act, span, sign);
            foreach (var id in entity.Events.ToList())
            {
                entity.Error = TimeOf(id) - entity.TrueTime;      // only now could a duplicate pass
                entity.Recover();
                Assert.False(entity.Offer(id));
            }
        }

        static void Take(Entity entity, Act act, long span, int sign)
        {
            switch (act)
            {
                case Act.Request: entity.Request(skew: sign * (span % (3 * Minute))); break;
                case Act.Repeat when entity.Events is [_, ..] ids: Assert.False(entity.Offer(ids[^(int)(1 + (span % ids.Count))])); break;
                case Act.Wait: entity.TrueTime += span % Hour; break;
                case Act.Jump: entity.Error = sign * span; break;
                case Act.Snapshot: entity.Save(); break;
                case Act.SnapshotOfOldVersion: entity.Save(withRanges: false); break;
                case Act.Recover: entity.Recover(); break;
            }
        }
    });

    [Fact, Gate]
    public Task After_any_history_and_minutes_of_a_wrong_clock_the_entity_serves_again() => InActorAsync(context =>
    {
        var errors = Gen.Select(Spans, Gen.Bool, (span, isAhead) => (isAhead ? 1 : -1) * (Hour + span));
        var pauses = Spans.Select(span => span % (30 * Day)).Array[0, 200];
        Gen.Select(pauses, errors, Gen.Int[1, 600], Gen.Bool, Gen.Bool).Sample(Run, iter: 200);

        void Run(long[] pauses, long error, int seconds, bool saves, bool recovers)
        {
            var entity = new Entity(context);
            foreach (var pause in pauses)
                entity.RequestAfter(pause);
            entity.Error = error;
            for (var second = 0; second < seconds; second++)
                entity.RequestAfter(Second);
            if (saves)
                entity.Save();

            entity.Error = 0;
            if (recovers)
                entity.Recover();
            entity.TrueTime += 2 * Minute;      // the memory may have been full before the jump
            for (var request = 0; request < 100; request++)
                Assert.True(entity.RequestAfter(10 * Second));
        }
    });

    [Fact]
    public Task When_the_time_of_a_wrong_clock_comes_only_its_minutes_are_refused() => InActorAsync(context =>
    {
        var entity = new Entity(context) { Error = Day };
        for (var time = 0L; time < 10 * Minute; time += 10 * Second)
            Assert.True(entity.RequestAfter(10 * Second));
        entity.Save();
        entity.Error = 0;
        entity.Recover();

        var refused = Enumerable.Range(0, 25 * 60).Count(_ => !entity.RequestAfter(Minute + 1));

        Assert.InRange(refused, 1, 10);
    });

    private static long TimeOf(Guid id) => Convert.ToInt64($"{id:N}"[..12], 16);

    private Task InActorAsync(Action<IActorContext> test)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _system.ActorOf(Props.Create(() => new Runner(done))).Tell(test, ActorRefs.Nobody);
        return done.Task;
    }

    private sealed class Runner(TaskCompletionSource done) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (Record.Exception(() => ((Action<IActorContext>)message)(Context)) is { } failure)
                done.SetException(failure);
            else
                done.SetResult();
        }
    }

    /// <summary>A persistent actor in short: its events are the ids, and it has one snapshot.</summary>
    private sealed class Entity : ITimeProvider
    {
        private readonly RequestMemory _memory;
        private byte[]? _snapshot;
        private int _eventsInSnapshot;

        public Entity(IActorContext context) => _memory = new RequestMemory(context, Capacity, this);

        public List<Guid> Events { get; } = [];

        public long TrueTime { get; set; } = 60 * 365 * Day;

        public long Error { get; set; }

        public DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds(TrueTime + Error);

        public TimeSpan MonotonicClock => throw new NotSupportedException();

        public TimeSpan HighResMonotonicClock => throw new NotSupportedException();

        public bool RequestAfter(long pause)
        {
            TrueTime += pause;
            return Request(skew: 0);
        }

        // The number replaces the random part of the id, so that a seed repeats its run.
        public bool Request(long skew) => Offer(new Guid($"{TrueTime + Error + skew:x12}70008000{Events.Count:x12}"));

        public bool Offer(Guid id)
        {
            if (!_memory.Admit(id))
                return false;
            Events.Add(id);
            Remember(id);
            return true;
        }

        /// <summary>Also reads the snapshot as version 0.2.0 does, which must know or refuse each request.</summary>
        public void Save(bool withRanges = true)
        {
            var bytes = _memory.ToSnapshot();
            var reader = new ByteReader(bytes);
            Assert.Equal(1, reader.Byte());
            var newestForgotten = reader.Int64();
            HashSet<Guid> known = [];
            for (var left = reader.Int32(); left > 0; left--)
            {
                known.Add(new Guid(reader.Raw(16), bigEndian: true));
                reader.Block();
            }

            Assert.DoesNotContain(Events, id => !known.Contains(id) && TimeOf(id) > newestForgotten);
            var recent = Events.Count(id => Math.Abs(TimeOf(id) - TrueTime - Error) <= 2 * Minute);     // a replay keeps them all
            Assert.InRange(known.Count, 0, Math.Max(Capacity, recent));
            Assert.InRange(reader.Remaining, 4, 4 + (ForgottenTimes.MaxRanges * 16));
            _snapshot = withRanges ? bytes : bytes[..^reader.Remaining];
            _eventsInSnapshot = Events.Count;
        }

        public void Recover()
        {
            _memory.Restore(_snapshot);
            foreach (var id in Events.Skip(_eventsInSnapshot))
                Remember(id);
        }

        private void Remember(Guid id) => _memory.Remember(id, "*"u8.ToArray());
    }
}
