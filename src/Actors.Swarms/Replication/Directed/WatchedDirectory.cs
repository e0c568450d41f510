using System.Buffers;
using Actors.GroupDirectory;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>The shipped directory with an observer.</summary>
/// <param name="observer">Gets every answer and the request that led to it. After a crash it gets those again that are applied
/// again.</param>
/// <param name="rules">Checks each request. Null for a group that changes its mode.</param>
internal sealed class WatchedDirectory(Action<AuthorityRequest, AuthorityReply> observer, DirectoryRules? rules)
    : IStateMachine, IHasBaseLevel, ILossAware, INeedsNoGuard
{
    private readonly DirectoryMachine _machine = new();

    public byte HighestLevel => _machine.HighestLevel;

    public byte BaseLevel => _machine.BaseLevel;

    public bool NeedsTerms => _machine.NeedsTerms;

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        var request = DirectoryCodec.ReadRequest(command.ToArray());
        var before = rules?.RecordIn(context.State);
        var answer = new ArrayBufferWriter<byte>(512);
        _machine.Apply(command, context, answer);
        reply.Write(answer.WrittenSpan);
        observer(request, DirectoryCodec.Reply(answer.WrittenMemory));
        rules?.OnApplied(request, before, context);
    }

    public void OnAcceptedLoss(ApplyContext context)
    {
        _machine.OnAcceptedLoss(context);
        rules?.OnAcceptedLoss(context.State);
    }

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => _machine.Query(query, state, reply);
}
