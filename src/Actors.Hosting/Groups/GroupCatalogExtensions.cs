using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Hosting;

/// <summary>The creation of groups and keyspaces with a cancellation token, and the check of its result.</summary>
/// <remarks>A cancellation ends the waiting. A creation that has begun may still succeed.</remarks>
public static class GroupCatalogExtensions
{
    /// <inheritdoc cref="IGroupCatalog.CreateAsync"/>
    public static Task<(GroupCreation Result, string Error)> CreateAsync(
        this IGroupCatalog catalog, string name, IReadOnlyDictionary<string, string> settings, CancellationToken cancellation) =>
        Cancellable.RunAsync(() => catalog.CreateAsync(name, settings), cancellation);

    /// <inheritdoc cref="IGroupCatalog.CreateKeyspaceAsync"/>
    public static Task<(GroupCreation Result, string Error)> CreateKeyspaceAsync(
        this IGroupCatalog catalog, string name, IReadOnlyDictionary<string, string> settings, CancellationToken cancellation) =>
        Cancellable.RunAsync(() => catalog.CreateKeyspaceAsync(name, settings), cancellation);

    /// <summary>Returns the result when it is <see cref="GroupCreation.Created"/> or <see cref="GroupCreation.Waiting"/>.</summary>
    /// <exception cref="OperationFailedException">The creation had another result, such as a name that is taken.</exception>
    public static GroupCreation EnsureSuccess(this (GroupCreation Result, string Error) creation) => creation.Result switch
    {
        GroupCreation.Created or GroupCreation.Waiting => creation.Result,
        GroupCreation.Unavailable => throw new OperationFailedException(Outcome.Unavailable, creation.Error),
        GroupCreation.Unknown => throw new OperationFailedException(Outcome.Unknown, creation.Error),
        _ => throw new OperationFailedException(Outcome.Failed, creation.Error),
    };
}
