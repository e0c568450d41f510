using Actors.Persistence.Moves;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;

namespace Actors.Hosting.Projections;

/// <summary>Chooses the order for a rebuild. It refuses one that would lose events, or send messages again by surprise.</summary>
/// <param name="declared">The projections of this node's program.</param>
/// <param name="originsOf">Gets a plugin id. See <see cref="MoveTraces.ReadOriginsAsync"/>.</param>
internal sealed class RebuildPolicy(List<IDeclaresProjection> declared, Func<string, Task<List<MoveOrigin>>> originsOf)
{
    public static RebuildPolicy WithoutProgram { get; } = new([], _ => Task.FromResult<List<MoveOrigin>>([]));

    public async Task<ControlRequest> PlainAsync(string name, ProjectionRecord record)
    {
        var own = Find(name);
        if (own is { CanSend: false })
            return await WithMessagesAsync(name, record).ConfigureAwait(false);

        var risk = own is null ? "is not in this node's program, and may send" : "would send";
        var choices = record.IsStateMachine || await FindMoveAsync(own, record).ConfigureAwait(false) is not null
            ? "choose --with-messages or --without-messages (RebuildWithMessagesAsync or RebuildWithoutMessagesAsync)"
            : "confirm that with --with-messages (RebuildWithMessagesAsync)";
        throw GroupOperator.Refused($"projection '{name}' {risk} its old messages and effects again: {choices}");
    }

    public async Task<ControlRequest> WithMessagesAsync(string name, ProjectionRecord record)
    {
        if (Find(name) is { Settings.StartFrom: StartFrom.Now } own)
        {
            var beginsAtMove = record.FollowsMove && own.Source.ToString() == record.Shape.Source;
            if (beginsAtMove || await FindMoveAsync(own, record).ConfigureAwait(false) is not null)
                throw LostBeginning(name, canContinue: !beginsAtMove && own.CanSend && !record.IsStateMachine);
        }

        return new ControlRequest.Order(name, ProjectionOrder.Rebuild);
    }

    public async Task<ControlRequest> WithoutMessagesAsync(string name, ProjectionRecord record)
    {
        var own = Find(name);
        var source = own?.Source.ToString() ?? record.Workers.LastOrDefault()?.Shape.Source ?? record.Shape.Source;
        var isSameJournal = Source.PluginIn(source) == Source.PluginIn(record.Shape.Source);
        if (isSameJournal && record.FollowsMove)
            throw GroupOperator.Refused($"projection '{name}' has already followed the move of its journal, and needs no rebuild");
        if (isSameJournal)
            return new ControlRequest.RebuildWithoutMessages(name);
        if (own is { CanSend: false })
            throw GroupOperator.Refused($"projection '{name}' has no messages and effects to leave out: rebuild it without that option");

        if (own is null || await FindMoveAsync(own, record).ConfigureAwait(false) is not { } move)
        {
            throw GroupOperator.Refused($"projection '{name}' now reads another journal, so it cannot tell which events have sent their "
                + "messages: use --with-messages. After a JournalMove, keep its tag, and ask a node that has the projection");
        }

        return record.IsStateMachine && own.Settings.StartFrom is StartFrom.Now ? throw LostBeginning(name, canContinue: false) : move;
    }

    private static OperationFailedException LostBeginning(string name, bool canContinue) => GroupOperator.Refused(
        $"projection '{name}' has StartFrom.Now, so a rebuild would lack all events from before the journal's move: "
        + (canContinue ? "let it continue with --without-messages, or remove that setting" : "remove that setting"));

    private IDeclaresProjection? Find(string name) => declared.Find(each => each.ProjectionName == name);

    /// <summary>Null unless the offsets are of a journal that has moved to the projection's present source.</summary>
    private async Task<ControlRequest.FollowMove?> FindMoveAsync(IDeclaresProjection? own, ProjectionRecord record)
    {
        if (own is null || own.Source.Plugin == Source.PluginIn(record.Shape.Source))
            return null;
        var origins = await originsOf(own.Source.Plugin).ConfigureAwait(false);
        if (origins is [] || own.Source.In(origins[0].Plugin).ToString() != record.Shape.Source)
            return null;
        var shape = new ProjectionShape(own.Source.ToString(), own.Settings.Slices);
        return new ControlRequest.FollowMove(own.ProjectionName, shape, [.. origins.Select(origin => origin.CopiedUpTo)]);
    }
}
