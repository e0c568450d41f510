using System.Text;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Benchmarks.Growth;

/// <summary>Keys with values of 100 bytes, which are written in no order.</summary>
internal sealed class GrowingKeys(ActorSystem system) : IGrowingData
{
    private const string Group = "default";
    private const int InFlight = 64;

    private static readonly byte[] Value = [.. Enumerable.Range(0, 100).Select(i => (byte)i)];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly KeyValueClient _keys = new(system.GetReplication().Group(new GroupId(Group)));

    public IEnumerable<(string Name, int InFlight, Func<int, Task<int>> Run)> Operations =>
    [
        ("random read", InFlight, async item => One(await _keys.TryGetAsync(Key(item)), read => read.Found)),
        ("scan of 100", InFlight, async item => One(await _keys.TryScanAsync(default, Key(item), limit: 100), _ => true)),
        ("cas", InFlight, async item => One(await _keys.TryCompareAndSetAsync(Key(item), Value, Value), write => write.Changed)),
    ];

    public static void AddTo(ReplicationOptions options) => options.AddGroup(Group, () => new KeyValueMachine());

    public async Task ReachAsync() => One(await _keys.TryGetAsync(Key(0), timeout: Limit), _ => true);

    public async Task WriteAsync(int item) => One(await _keys.TryPutAsync(Key(item), Value, timeout: Limit), write => write.Changed);

    private static byte[] Key(int item) => Encoding.ASCII.GetBytes($"{(ulong)item * 0x9E3779B97F4A7C15:x16}");

    private static int One<T>(T result, Func<T, bool> isRight) where T : KeyValueResult =>
        result.Outcome is Outcome.Ok && isRight(result) ? 1 : throw new BenchmarkException($"an operation has failed: {result}");
}
