using Actors.Application.Tests.Durable;
using Actors.Application.Tests.Indexes;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Transactions;

/// <summary>The steps of a <see cref="Script"/>, and those of the <see cref="Dealer"/>, in a transaction.</summary>
[Name("deal")] internal sealed record Deal(string Steps) : IRequest<Notes>;

/// <summary>Runs a deal as a timer, or as a message to another dealer.</summary>
[Name("pass-deal")] internal sealed record PassDeal(string Steps, string? To = null) : IRequest<Notes>;

[Name("deal-news")] internal sealed record DealNews(string Text);

internal sealed class Dealer(Knobs knobs, IServiceProvider services)
    : Notebook(knobs, services), IHandlesAsync<Deal, Notes>, IHandles<PassDeal, Notes>
{
    private Entities<Notebook> Books => HandlerServices.GetRequiredService<Entities<Notebook>>();

    [Transactional]
    public async Task<Notes> HandleAsync(Deal request)
    {
        foreach (var step in request.Steps.Split("; "))
            await RunAsync(step);
        return State;
    }

    public Notes Handle(PassDeal request)
    {
        if (request.To is null)
            Schedule("deal", TimeSpan.Zero, new Deal(request.Steps));
        else
            Send<Dealer>(request.To, new Deal(request.Steps));
        return State;
    }

    protected override void OnReturned(ReturnedMessage message) => Record(new Jotted($"returned: {message.Reason}"));

    private static Script Inner(string steps) => new(steps.Replace(", ", "; "));

    private async Task RunAsync(string step)
    {
        switch (step.Split(' ', 3))
        {
            case ["try", var id, var steps]:
                await TryAsync(() => Books[id].Ask(Inner(steps)));
                break;
            case ["copy", var id]:
                Record(new Jotted(string.Join('+', (await Books[id].Ask(new Script())).Lines)));
                break;
            case ["once", var id, var steps]:
                await Books[id].Ask(Inner(steps), token: "once");
                break;
            case ["all", var id, var texts]:
                await Task.WhenAll(texts.Split(' ').Select(text => Books[id].Ask(new Script($"record {text}"))));
                break;
            case ["unawaited", var id, var steps]:
                _ = Books[id].Ask(Inner(steps));
                break;
            case ["any", var id, var steps]:
                await Task.WhenAny(Books[id].Ask(Inner(steps)));
                break;
            case ["parallel", var ids, var steps]:
                await Parallel.ForEachAsync(ids.Split('+'), async (id, stop) => await Books[id].Ask(Inner(steps), stop));
                break;
            case ["mail", var id, var mail]:
                await HandlerServices.GetRequiredService<Entities<IndexedCustomer>>()[id].Ask(new Indexes.Customer(mail));
                break;
            case ["ordinary"]:
                await HandlerServices.GetRequiredService<Entities<OrdinaryNotebook>>()["old"].Ask(new Script("record x"));
                break;
            case ["self"]:
                _ = HandlerServices.GetRequiredService<Entities<Dealer>>()[Id].Ask(new Script());
                break;
            case ["publish"]:
                await HandlerServices.GetRequiredService<Topic<DealNews>>().PublishAsync(new DealNews("x"));
                break;
            default:
                await HandleAsync(new Script(step));
                break;
        }
    }

    private async Task TryAsync(Func<Task> ask)
    {
        try
        {
            await ask();
        }
        catch (Exception e) when (e is OperationFailedException { Outcome: Outcome.Failed } or EntityFailedException)
        {
            Record(new Jotted("caught"));
        }
    }
}
