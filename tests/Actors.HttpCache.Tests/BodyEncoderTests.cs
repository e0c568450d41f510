using Actors.HttpCache.Fetching;

namespace Actors.HttpCache.Tests;

public sealed class BodyEncoderTests
{
    [Fact]
    public async Task No_step_compresses_on_the_thread_of_its_caller()
    {
        List<Thread> callers = [], workers = [];
        var noise = new byte[1 << 20];
        new Random(1).NextBytes(noise);
        using var encoder = new BodyEncoder("gzip", isStored: true, (_, _) =>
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
}
