using Actors.Replication;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>Numbers its commands, and emits each one with its number.</summary>
internal sealed class Mailer : StateMachine<string, long, string>
{
    protected override long Apply(string command)
    {
        var number = Counter("mails").Add(1);
        Emit($"{command} {number}");
        return command.Length > 0 ? number : throw new CommandRejectedException("the mail is empty");
    }
}
