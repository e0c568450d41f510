using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Backups;

/// <summary>Gives each request to a target a time limit, and turns its failures into an <see cref="OperationFailedException"/>.</summary>
internal sealed class PatientTarget(IBackupTarget target, TimeProvider time) : IBackupTarget
{
    private static readonly TimeSpan FileLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ListLimit = TimeSpan.FromMinutes(10);

    public string Name => target.Name;

    public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        EndedAsync(stop => target.WriteAsync(path, content, stop), FileLimit, cancellation);

    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation) =>
        EndedAsync(stop => target.ReadAsync(path, maxBytes, stop), FileLimit, cancellation).Unwrap();

    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        EndedAsync(stop => target.ListAsync(folder, stop), ListLimit, cancellation).Unwrap();

    public Task DeleteAsync(string path, CancellationToken cancellation) =>
        EndedAsync(stop => target.DeleteAsync(path, stop), FileLimit, cancellation);

    private async Task<T> EndedAsync<T>(Func<CancellationToken, T> start, TimeSpan limit, CancellationToken cancellation)
        where T : Task
    {
        cancellation.ThrowIfCancellationRequested();
        using var stop = new CancellationTokenSource(limit, time);
        using var link = cancellation.Register(stop.Cancel);
        try
        {
            var request = start(stop.Token);
            await request.WaitAsync(stop.Token).ConfigureAwait(false);
            return request;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new OperationFailedException(Outcome.Unavailable, $"{Name} has not answered within {limit.TotalSeconds} s");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new OperationFailedException(Outcome.Unavailable, $"{Name}: {e.Message.ReplaceLineEndings(" ")}");
        }
    }
}
