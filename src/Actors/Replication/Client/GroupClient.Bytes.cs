namespace Actors.Replication.Client;

/// <summary>Keeps large commands, and their copies, from flooding a group.</summary>
internal sealed partial class GroupClient
{
    /// <summary>The bytes of commands on their way. A leader's window for each follower has the same default.</summary>
    private const int WindowBytes = 4 << 20;

    /// <summary>Copies of fewer bytes than this burden no group.</summary>
    private const int FewBytes = 256 << 10;

    private static readonly TimeSpan FullWindowTime = TimeSpan.FromSeconds(2);

    private bool IsWindowFull => _commands.Bytes >= WindowBytes;

    /// <summary>How much longer than usual an answer may take, because of the bytes before it.</summary>
    private TimeSpan TransferTime => FullWindowTime * Math.Max(0, _commands.Bytes - FewBytes) / WindowBytes;

    /// <summary>A command that is sent just before its deadline would cost the group its work, and still end as Unknown.</summary>
    private void RefuseLateCommands()
    {
        while (IsWindowFull && _queue.First?.Value is { } call && call.SendBy <= Now)
            Finish(call, Nothing(Outcome.Overloaded, $"{_commands.Bytes} bytes of commands of this client are on their way already"));
    }

    /// <summary>Takes the bytes of a call, and returns a completion that releases them.</summary>
    private static Action<GroupReply> Charge(RequestBudget.Account? budget, ReadOnlyMemory<byte> payload, Action<GroupReply> complete)
    {
        if (budget is null)
            return complete;
        var bytes = payload.Length + RequestBudget.Overhead;
        budget.Take(bytes);
        return reply =>
        {
            budget.Release(bytes);
            complete(reply);
        };
    }
}
