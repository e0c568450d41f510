using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Hosting;

/// <summary>The creation of groups and keyspaces that throws on a failure, or takes a cancellation token.</summary>
/// <remarks>A cancellation ends the waiting. A creation that has begun may still succeed.</remarks>
public static class GroupCatalogExtensions
{
    /// <inheritdoc cref="IGroupCatalog.TryCreateAsync"/>
    /// <returns><see cref="GroupCreation.Created"/> or <see cref="GroupCreation.Waiting"/>.</returns>
    /// <exception cref="OperationFailedException">The creation had another result, such as a name that is taken.</exception>
    public static async Task<GroupCreation> CreateAsync(
        this IGroupCatalog catalog, string name, IReadOnlyDictionary<string, string> settings, CancellationToken cancellation = default) =>
        (await catalog.TryCreateAsync(name, settings, cancellation).ConfigureAwait(false)).EnsureSuccess();

    /// <summary>As <see cref="CreateAsync"/>, for <c>actors.keyspaces.NAME</c>. The name has at most 53 characters.</summary>
    /// <inheritdoc cref="CreateAsync"/>
    public static async Task<GroupCreation> CreateKeyspaceAsync(
        this IGroupCatalog catalog, string name, IReadOnlyDictionary<string, string> settings, CancellationToken cancellation = default) =>
        (await catalog.TryCreateKeyspaceAsync(name, settings, cancellation).ConfigureAwait(false)).EnsureSuccess();

    /// <inheritdoc cref="IGroupCatalog.TryCreateAsync"/>
    public static Task<(GroupCreation Result, string Error)> TryCreateAsync(
        this IGroupCatalog catalog, string name, IReadOnlyDictionary<string, string> settings, CancellationToken cancellation) =>
        Cancellable.RunAsync(() => catalog.TryCreateAsync(name, settings), cancellation);

    /// <inheritdoc cref="IGroupCatalog.TryCreateKeyspaceAsync"/>
    public static Task<(GroupCreation Result, string Error)> TryCreateKeyspaceAsync(
        this IGroupCatalog catalog, string name, IReadOnlyDictionary<string, string> settings, CancellationToken cancellation) =>
        Cancellable.RunAsync(() => catalog.TryCreateKeyspaceAsync(name, settings), cancellation);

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
