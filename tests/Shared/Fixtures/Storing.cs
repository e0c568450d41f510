using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>Waits for the work that a store does beside its writes.</summary>
internal static class Storing
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);
    public static readonly Poller Poll = new(Limit);

    public static async Task EraseAsync(this RocksDbStore store)
    {
        var done = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        store.Reclaimer.Erase(done.SetResult);
        Assert.Equal("", await done.Task.WaitAsync(Limit));
    }

    /// <summary>The size of the files in a folder, which may change meanwhile.</summary>
    public static long BytesIn(string folder) =>
        new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
}
