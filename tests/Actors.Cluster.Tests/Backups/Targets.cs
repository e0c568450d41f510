using Actors.Backups;

namespace Actors.Cluster.Tests;

/// <summary>What every <see cref="IBackupTarget"/> must do.</summary>
internal static class Targets
{
    public static async Task RequireContractAsync(IBackupTarget target)
    {
        var large = new byte[5 << 20];
        new Random(1).NextBytes(large);
        Assert.Empty(await target.ListAsync("a/b", default));
        Assert.Null(await target.ReadAsync("a/b/large", 1, default));
        await target.DeleteAsync("a/b/large", default);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => target.WriteAsync("a/b/large", new byte[3], default)));
        await target.WriteAsync("a/b/large", large.AsMemory(1), default);
        await target.WriteAsync("a/b.json", default, default);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => target.WriteAsync("a/c", large, new CancellationToken(true)));

        Assert.Equal(large[1..], await target.ReadAsync("a/b/large", large.Length - 1, default));
        Assert.Empty((await target.ReadAsync("a/b.json", 0, default))!);
        await FailsAsync("at most 9 are expected", target.ReadAsync("a/b/large", 9, default));
        Assert.Equal([new TargetEntry("large", large.Length - 1)], await target.ListEntriesAsync("a/b", default));
        Assert.Equal(["a"], await target.ListAsync("", default));
        Assert.Equal(["b", "b.json"], (await target.ListAsync("a", default)).Order());
        await target.DeleteAsync("a/b/large", default);
        Assert.Empty(await target.ListAsync("a/b", default));
        await Assert.ThrowsAsync<ArgumentException>(() => target.ReadAsync("a/../a/b.json", 1, default));
    }

    public static Task AllFailAsync(string line, IBackupTarget target) => Task.WhenAll(
        FailsAsync(line, target.WriteAsync("a/b", new byte[1], default)),
        FailsAsync(line, target.ReadAsync("a/b", 1, default)),
        FailsAsync(line, target.ListAsync("a", default)),
        FailsAsync(line, target.DeleteAsync("a/b", default)));

    public static async Task FailsAsync(string line, Task request)
    {
        var message = (await Assert.ThrowsAnyAsync<IOException>(() => request)).Message;
        Assert.True(message.Contains(line, StringComparison.Ordinal) && !message.Contains('\n'), message);
    }
}
