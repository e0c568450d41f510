using System.Buffers;
using Actors.GroupDirectory;
using Actors.Replication;

namespace Actors.TestKit;

/// <summary>
/// The shipped directory with an observer. The observer gets every answer and the request that led to it. After a crash it gets the requests again that are applied again.
/// </summary>
internal sealed class WatchedDirectory(Action<AuthorityRequest, AuthorityReply> observer) : IStateMachine, ILossAware
{
    private readonly DirectoryMachine _machine = new();

    public byte HighestLevel => _machine.HighestLevel;

    public bool NeedsTerms => _machine.NeedsTerms;

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        var answer = new ArrayBufferWriter<byte>(512);
        _machine.Apply(command, context, answer);
        reply.Write(answer.WrittenSpan);
        observer(DirectoryCodec.ReadRequest(command.ToArray()), DirectoryCodec.Reply(answer.WrittenMemory));
    }

    public void OnAcceptedLoss(ApplyContext context) => _machine.OnAcceptedLoss(context);

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => _machine.Query(query, state, reply);
}
