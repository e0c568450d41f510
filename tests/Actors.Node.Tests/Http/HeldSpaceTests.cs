using Actors.Hosting.Http;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Tests.NodeTests;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;

namespace Actors.Tests.HttpHostingTests;

/// <summary>An actor deletes events that a paused projection has not read.</summary>
public sealed class HeldSpaceTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact, Gate]
    public async Task The_status_names_the_projection_and_its_command_frees_the_space()
    {
        await using var node = new WebNode();
        await node.StartWorkerAsync(akka =>
            akka.WithReplicationApi(node.Port).WithJournalPart().WithProjectionPart<Reader>("mails", Source.All));
        await node.ReadyAsync("");
        var system = node.Service<ActorSystem>();
        await UntilAsync(slice => slice.State is ProjectionState.Running);
        await RunAsync("projections pause mails");
        await system.ActorOf(Props.Create(() => new Forgetful())).Ask<DeleteMessagesSuccess>(new byte[3 << 20], Limit);

        var line = Assert.Single((await RunAsync("status")).Split('\n'), line => line.Contains("holds", StringComparison.Ordinal));
        Assert.Matches(@"^projection mails holds 3[.\d]* MB of deleted events", line);
        Assert.Contains("add --yes", await RunAsync("projections drop-deleted mails", exitCode: 2));
        Assert.Contains("no journal keeps", await RunAsync("projections drop-deleted mail --yes", exitCode: 2));
        await RunAsync(line.Split("'actors ")[1].Split('\'')[0]);

        Assert.DoesNotContain("holds", await RunAsync("status"));
        await RunAsync("projections resume mails");
        await UntilAsync(slice => slice is { State: ProjectionState.Stopped, HasMissedEvents: true });

        Assert.Contains("actors projections accept-gap mails --yes", await RunAsync("status"));
        Assert.Contains("add --yes", await RunAsync("projections accept-gap mails", exitCode: 2));
        await RunAsync("projections accept-gap mails --yes");
        await UntilAsync(slice => slice is { State: ProjectionState.Running, IsLagUnknown: false });

        Assert.Contains("--with-messages", await RunAsync("projections rebuild mails --yes", exitCode: 1));
        Assert.Contains("choose one", await RunAsync("projections rebuild mails --yes --with-messages --without-messages", exitCode: 2));
        await RunAsync("projections rebuild mails --yes --with-messages");
        await UntilAsync(slice => slice.State is ProjectionState.Stopped);

        Task UntilAsync(Func<SliceStatus, bool> holds) => new Poller(Limit).UntilAsync(
            () => system.GetProjections().ListAsync(), all => all.SelectMany(each => each.Slices).Any(holds), "the state of the slice");

        async Task<string> RunAsync(string line, int exitCode = 0)
        {
            var (code, output, error) = await TestTerminal.RunAsync([.. line.Split(' '), "--at", node.Url]);
            Assert.True(code == exitCode, $"{line}: {code} {error}");
            return output + error;
        }
    }

    private sealed class Forgetful : ReceivePersistentActor
    {
        private IActorRef _asker = ActorRefs.Nobody;

        public Forgetful()
        {
            Command<byte[]>(content =>
            {
                _asker = Sender;
                Persist(content, _ => DeleteMessages(LastSequenceNr));
            });
            Command<DeleteMessagesSuccess>(success => _asker.Tell(success));
        }

        public override string PersistenceId => "ledger";
    }

    private sealed class Reader : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation) => Task.CompletedTask;
    }
}
