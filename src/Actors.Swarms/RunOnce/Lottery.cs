using Actors.Typed;

namespace Actors.Swarms;

/// <summary>The reply to a command of a <see cref="Lottery"/>, and a line of its list. It says what the command read and did.</summary>
/// <param name="Id">The command.</param>
/// <param name="Number">The ticket's place in the list.</param>
/// <param name="Ball">The command took this ball out of the drum, or put it in. <see cref="Lottery.Reset"/> cleared the drum.</param>
/// <param name="Drum">The balls in the drum afterwards, by a scan.</param>
internal sealed record Ticket(int Id, int Number, int Receipt, int Variant, int Ball, string Drum);

internal sealed record AllTickets : IQuery<Ticket[]>;

/// <summary>A state machine in which each command reads what the ones before it wrote, removed or cleared.</summary>
internal sealed class Lottery(MachineCode code) : StateMachine<int, Ticket>, IAnswers<AllTickets, Ticket[]>
{
    public const int Reset = 0;

    protected override bool RunsOnce => code.RunsOnce;

    private StateList<Ticket> Tickets => List<Ticket>("tickets");

    public Ticket[] Answer(AllTickets query) => [.. Tickets];

    protected override Ticket Apply(int command)
    {
        var receipt = code.Draw();
        var ball = (command + receipt) % (5 + code.Variant);
        var drum = Set<int>("drum");
        if (ball == Reset)
            drum.Clear();
        else if (!drum.Remove(ball))
            drum.Add(ball);
        var ticket = new Ticket(command, Tickets.Count, receipt, code.Variant, ball, string.Join(' ', drum.Order()));
        Tickets.Add(ticket);
        code.ThrowSometimes();
        return ticket;
    }
}
