using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>Waits for the work that a store does beside its writes.</summary>
internal static class Storing
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    public static async Task EraseAsync(this RocksDbStore store)
    {
        var done = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        store.Reclaimer.Erase(done.SetResult);
        Assert.Equal("", await done.Task.WaitAsync(Limit));
    }

    public static async Task UntilAsync(Func<bool> condition)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!condition())
            await Task.Delay(20, limit.Token);
    }

    /// <summary>The size of the files in a folder, which may change meanwhile.</summary>
    public static long BytesIn(string folder) =>
        new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
}
