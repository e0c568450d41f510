using System.Text.Json.Serialization;
using Actors.Typed;

namespace Actors.Testing;

[JsonDerivedType(typeof(Buy), "buy"), JsonDerivedType(typeof(Remind), "remind")]
[JsonDerivedType(typeof(Greet), "greet"), JsonDerivedType(typeof(Hoard), "hoard")]
internal abstract record CustomerCommand(string Text);

/// <summary>Stores <paramref name="Times"/> orders, with a row in a collection of each kind.</summary>
internal sealed record Buy(string Text, int Times = 1) : CustomerCommand(Text);

/// <summary>Stores one order that is larger than a command.</summary>
internal sealed record Hoard(string Text, int Repeats) : CustomerCommand(Text);

/// <summary>Sets a timer with this name for the year 2100.</summary>
internal sealed record Remind(string Text) : CustomerCommand(Text);

/// <summary>Sends a message to a keyspace that does not exist, so it keeps waiting.</summary>
internal sealed record Greet(string Text) : CustomerCommand(Text);

/// <summary>A state machine with something to show in each list of a <see cref="StateInspector"/>.</summary>
internal sealed class Customer : MessagingStateMachine<CustomerCommand, long>
{
    public static readonly DateTimeOffset Due = new(2100, 1, 2, 3, 4, 5, TimeSpan.Zero);

    protected override long Apply(CustomerCommand command)
    {
        var number = Counter("number");
        switch (command)
        {
            case Buy buy:
                for (var i = 0; i < buy.Times; i++)
                    Dictionary<OrderedKey, string>("orders")[OrderedKey.Of(number.Add(1))] = buy.Text;
                List<int>("sizes").Add(buy.Times);
                Set<int>("seen").Add(buy.Text.Length);
                break;
            case Hoard hoard:
                return Apply(new Buy(string.Concat(Enumerable.Repeat(hoard.Text, hoard.Repeats))));
            case Remind:
                Schedule(command.Text, Due, new Buy(command.Text));
                break;
            case Greet:
                Send<CustomerCommand>("nowhere", command.Text, new Buy(command.Text));
                break;
        }

        return number.Value;
    }
}
