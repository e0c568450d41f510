using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Extensions.Caching.Memory;

namespace Actors.SimulatedBank;

/// <summary>Does what a careless application does, and answers with all that it has seen.</summary>
public sealed class Careless(IHttpClientFactory clients, IMemoryCache cache)
{
    private static int Calls { get; set; }

    public async Task<string> DoAsync(string deed)
    {
        switch (deed)
        {
            case "http": return await clients.CreateClient().GetStringAsync("http://127.0.0.1:1/");
            case "static": return $"{++Calls}";
            case "socket": new UdpClient().Dispose(); break;
            case "file": await File.WriteAllTextAsync(Path.Combine(AppContext.BaseDirectory, "careless.txt"), ""); break;
            case "native": RunNativeThread(); break;
            case "exit": Environment.Exit(3); break;
        }

        return string.Join(' ', [.. Draw(), .. await RaceAsync()]);
    }

    private static async Task<IEnumerable<object>> RaceAsync()
    {
        var order = new ConcurrentQueue<object>();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(i => Task.Run(() => order.Enqueue(i))));
        Parallel.For(0, 8, i => order.Enqueue(i));
        var inner = new Lock();
        var threads = Enumerable.Range(0, 3).Select(i => new Thread(() =>
        {
            lock (order)
                Thread.Sleep(1);
            lock (inner)
                Thread.Sleep(3);
            order.Enqueue(i);
        })).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        using var never = new SemaphoreSlim(0);
        order.Enqueue(never.WaitAsync(20).Result);
        return order.Append(Stopwatch.GetTimestamp());
    }

    private static unsafe void RunNativeThread()
    {
        _ = CreateThread(out var thread, attributes: 0, &OnNativeThread, argument: 0);
        _ = JoinThread(thread, result: 0);
    }

    [UnmanagedCallersOnly]
    private static nint OnNativeThread(nint argument) => Task.Run(() => argument).Id;

    [DllImport("libc", EntryPoint = "pthread_create")]
    private static extern unsafe int CreateThread(out nint thread, nint attributes, delegate* unmanaged<nint, nint> start, nint argument);

    [DllImport("libc", EntryPoint = "pthread_join")]
    private static extern int JoinThread(nint thread, nint result);

    private object[] Draw() =>
    [
        DateTime.Now.Ticks, Environment.TickCount64, Environment.ProcessId, Guid.CreateVersion7(), Random.Shared.Next(),
        new Random().Next(), RandomNumberGenerator.GetHexString(8), HashCode.Combine(1, "text"), cache.GetOrCreate(1, _ => Guid.NewGuid()),
        string.Concat(Enumerable.Range(0, 9).Select(i => new[] { i }).ToImmutableHashSet().Select(box => box[0])),
    ];
}
