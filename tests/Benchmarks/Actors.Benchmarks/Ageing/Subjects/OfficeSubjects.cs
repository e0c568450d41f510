using Actors.Hosting;
using Actors.Typed;
using Akka.Hosting;

namespace Actors.Benchmarks.Ageing;

/// <summary>A subject in a keyspace of <see cref="Office"/> with one shard.</summary>
internal abstract class OfficeSubject : Subject
{
    protected TypedKeyspace<OfficeCommand, long> Offices => field ??= new(Replication.Keyspace(Part));

    public override void AddTo(ReplicationOptions options) => options.AddKeyspace(
        Part, () => new Office(Part), keyspace => keyspace with { Shards = 1, SplitAboveWrites = 0, Group = Shortened });

    protected Task<long> SubmitAsync(string shardKey, OfficeCommand command, string? token = null) =>
        Offices.Of(shardKey).SubmitAsync(command with { Payload = Payload }, token);
}

internal sealed class TokenSubject : OfficeSubject
{
    public override bool ExpiresByTime => true;

    protected override Task OperateAsync(long number) =>
        SubmitAsync($"{number % 100}", new OfficeCommand(OfficeAction.Arrive), token: $"{number}");
}

/// <summary>Each operation lets one item arrive later, at one of a hundred shard keys.</summary>
internal abstract class ArrivalSubject : OfficeSubject
{
    protected const int Targets = 100;

    private long _sent;

    public override async Task DrainAsync()
    {
        var count = new OfficeCommand(OfficeAction.Count);
        var arrived = 0L;
        for (var attempt = 0; attempt < 600 && arrived < _sent; attempt++)
        {
            await Task.Delay(100);
            arrived = (await Task.WhenAll(Enumerable.Range(0, Targets).Select(key => Offices.Of($"{key}").QueryAsync(count)))).Sum();
        }

        Require(arrived == _sent, $"{arrived} of {_sent} items have arrived");
    }

    protected sealed override Task OperateAsync(long number)
    {
        _sent++;
        return SendAsync(number, target: $"{number % Targets}");
    }

    protected abstract Task SendAsync(long number, string target);
}

internal sealed class TimerSubject : ArrivalSubject
{
    public override bool ExpiresByTime => true;

    protected override Task SendAsync(long number, string target) =>
        SubmitAsync(target, new OfficeCommand(OfficeAction.Schedule, (long)Retention.TotalMilliseconds, $"{number}"));
}

/// <summary>Each message is from a new shard key, so it opens a channel. The channel closes a second later.</summary>
internal sealed class ChannelSubject : ArrivalSubject
{
    public override bool ExpiresByTime => true;

    public override long? RowsAtRest => Targets;

    protected override int Weight => 4;

    protected override Task SendAsync(long number, string target) =>
        SubmitAsync($"sender-{number}", new OfficeCommand(OfficeAction.Send, Name: target));
}

internal sealed class EffectSubject : ArrivalSubject
{
    protected override int Weight => 4;

    public override void AddTo(AkkaConfigurationBuilder akka) =>
        akka.WithFeatures(new EffectFeature(typeof(OfficeEffects), Part, settings: null));

    protected override Task SendAsync(long number, string target) => SubmitAsync(target, new OfficeCommand(OfficeAction.Emit));
}

/// <summary>Each operation begins a shard key, deletes the oldest one, and now and then lists the first keys.</summary>
internal sealed class ShardKeySubject : OfficeSubject
{
    protected override int Weight => 4;

    protected override async Task OperateAsync(long number)
    {
        await SubmitAsync($"{number}", new OfficeCommand(OfficeAction.Enqueue, Number: 1));
        if (number >= Live)
            Require((await Offices.DeleteAsync($"{number - Live}")).IsComplete, "a shard key was not deleted");
        if (number % Live == 0)
            await Offices.ListShardKeysAsync();
    }
}

/// <summary>A dictionary as a queue: one long one, or one with a single item in each of many shard keys.</summary>
internal sealed class QueueSubject(bool hasManyQueues) : OfficeSubject
{
    protected override async Task OperateAsync(long number)
    {
        var queues = hasManyQueues ? Live : 1;
        var length = Live / queues;
        var distance = await SubmitAsync($"{number % queues}", new OfficeCommand(OfficeAction.Enqueue, length));
        Require(number < 2 * Live || distance == length, $"a queue of {length} items has given an item from {distance} places before");
    }
}
