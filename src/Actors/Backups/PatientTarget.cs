using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;

namespace Actors.Backups;

/// <summary>Gives each request to a target a time limit, and turns its failures into an <see cref="OperationFailedException"/>.</summary>
/// <remarks>A request is tried again after a transient failure, until its time is over.</remarks>
internal sealed class PatientTarget(IBackupTarget target, TimeProvider time) : IBackupTarget
{
    private static readonly TimeSpan FileLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ListLimit = TimeSpan.FromMinutes(10);
    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(8));

    public string Name => target.Name;

    public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        EndedAsync(stop => target.WriteAsync(path, content, stop), FileLimit, cancellation);

    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation) =>
        EndedAsync(stop => target.ReadAsync(path, maxBytes, stop), FileLimit, cancellation).Unwrap();

    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        EndedAsync(stop => target.ListAsync(folder, stop), ListLimit, cancellation).Unwrap();

    public Task<IReadOnlyList<TargetEntry>> ListEntriesAsync(string folder, CancellationToken cancellation) =>
        EndedAsync(stop => target.ListEntriesAsync(folder, stop), ListLimit, cancellation).Unwrap();

    // A failed deletion may still arrive, after a later backup has written that chunk again. So the caller must learn of each failure.
    public Task DeleteAsync(string path, CancellationToken cancellation) =>
        EndedAsync(stop => target.DeleteAsync(path, stop), FileLimit, cancellation, mayRetry: false);

    public async Task<string?> WhyDeletedFilesStayAsync(CancellationToken cancellation)
    {
        try
        {
            var line = await EndedAsync(target.WhyDeletedFilesStayAsync, FileLimit, cancellation).Unwrap().ConfigureAwait(false);
            return line is null ? null : $"{Name} keeps removed backups, and so erased data: {line}";
        }
        catch (OperationFailedException e)
        {
            return $"removed backups may stay for good, because the target's rules cannot be read: {e.Message}";
        }
    }

    private async Task<T> EndedAsync<T>(
        Func<CancellationToken, T> start, TimeSpan limit, CancellationToken cancellation, bool mayRetry = true)
        where T : Task
    {
        cancellation.ThrowIfCancellationRequested();
        using var stop = new CancellationTokenSource(limit, time);
        using var link = cancellation.Register(stop.Cancel);
        var timedOut = $"{Name} has not answered within {limit.TotalSeconds} s";
        try
        {
            for (var pause = Backoff.First; ; pause = Backoff.Next(pause))
            {
                try
                {
                    var request = start(stop.Token);
                    await request.WaitAsync(stop.Token).ConfigureAwait(false);
                    return request;
                }
                catch (TransientTargetException e) when (mayRetry)
                {
                    timedOut = $"{LineOf(e)} (tried for {limit.TotalSeconds} s)";
                }

                await time.PauseAsync(pause, stop.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new OperationFailedException(Outcome.Unavailable, timedOut);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new OperationFailedException(e is UnreadableFileException ? Outcome.Failed : Outcome.Unavailable, LineOf(e));
        }
    }

    private string LineOf(Exception failure) => $"{Name}: {failure.Message.ReplaceLineEndings(" ")}";
}
