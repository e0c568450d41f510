using System.IO.Compression;
using Actors.HttpCache.Fetching;

namespace Actors.HttpCache.Tests;

public sealed class BodyEncoderTests
{
    [Fact]
    public async Task No_step_compresses_a_large_body_on_the_thread_of_its_caller()
    {
        List<Thread> callers = [], workers = [];
        var noise = new byte[1 << 20];
        new Random(1).NextBytes(noise);
        using var encoder = new BodyEncoder("gzip", isStored: true, length: null, (_, _) =>
        {
            workers.Add(Thread.CurrentThread);
            return ValueTask.CompletedTask;
        });

        await OnOwnThreadAsync(cancellation => encoder.WriteAsync(noise, cancellation));
        await OnOwnThreadAsync(encoder.FlushAsync);
        await OnOwnThreadAsync(encoder.EndAsync);

        Assert.Equal(3, workers.Count);
        Assert.Empty(workers.Intersect(callers));

        Task OnOwnThreadAsync(Func<CancellationToken, ValueTask> step) => Task.Factory.StartNew(
            () =>
            {
                callers.Add(Thread.CurrentThread);
                return step(CancellationToken.None).AsTask();
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_025)]
    [InlineData(70_000)]
    [InlineData(long.MaxValue)]
    public async Task A_body_in_zstd_stays_whole_whatever_length_was_announced(long announced)
    {
        var text = new Random(1).GetItems("abc "u8, 70_000);
        using MemoryStream compressed = new(), decoded = new();
        using var encoder = new BodyEncoder("zstd", isStored: true, announced, compressed.WriteAsync);

        await encoder.WriteAsync(text, CancellationToken.None);
        await encoder.EndAsync(CancellationToken.None);

        await using var decoder = new ZstandardStream(new MemoryStream(compressed.ToArray()), CompressionMode.Decompress);
        await decoder.CopyToAsync(decoded);
        Assert.Equal(text, decoded.ToArray());
    }
}
