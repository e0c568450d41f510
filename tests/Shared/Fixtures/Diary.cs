using Actors.Replication;
using Actors.Typed;

namespace Actors.Tests.BacklogTests;

/// <summary>Its commands are words, such as <c>send bob note hi</c>. Each reply has all notes.</summary>
internal sealed class Diary(byte level = 1) : MessagingStateMachine<string, string, string>
{
    public override byte HighestLevel => level;

    protected override int OutboxLimit => 5;

    protected override int LevelOf(string command) => command.StartsWith("note new", StringComparison.Ordinal) ? 2 : 1;

    protected override bool AddsData(string command) => !command.StartsWith("cancel", StringComparison.Ordinal);

    protected override string Apply(string command)
    {
        var notes = List<string>("notes");
        switch (command.Split(' ', 3))
        {
            case ["note", _] when Counter("closed").Value > 0: throw new CommandRejectedException("closed");
            case ["note", var text]: notes.Add(text); break;
            case ["close" or "open"]: Counter("closed").Value = command is "close" ? 1 : 0; break;
            case ["count"]: return $"{Counter("count").Add(1)}";
            case ["send", var key, var rest]: Send("diaries", key, rest); break;
            case ["tell", var group, var rest]: Send(group, rest); break;
            case ["after", var seconds, var rest]: Schedule(rest, TimeSpan.FromSeconds(int.Parse(seconds, null)), rest); break;
            case ["cancel", ..]: Cancel(command["cancel ".Length..]); break;
            case ["emit", var text]: Emit(text); break;
            case ["call", var key, var text]: Emit(text, key); break;
            case ["tick"]: Schedule("tick", TimeSpan.FromSeconds(1), "tick"); break;
            case ["each", var keys, var rest]: Array.ForEach(keys.Split(','), key => Send("diaries", key, rest)); break;
            case ["fill", var count]:
                for (var i = int.Parse(count, null); i > 0; i--)
                    Set<int>("numbers").Add(i);
                break;
            case ["times", var count, var rest]:
                for (var i = int.Parse(count, null); i > 0; i--)
                    Apply(rest);
                break;
            case ["fail", ..]:
                Apply(command["fail ".Length..]);
                throw new CommandRejectedException("failed");
        }

        return string.Join(' ', notes);
    }

    protected override void OnReturned(ReturnedMessage message) =>
        Apply(message.Read<string>() is "count" ? "count" : $"note back-{message.Read<string>().Split(' ')[^1]}");
}
