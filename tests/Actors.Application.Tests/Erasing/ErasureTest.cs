using System.Collections.Concurrent;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Hosting;
using Akka.Persistence.Query;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Erasing;

[Name("residents")] internal interface IResident;
[Name("relocate")] internal sealed record Relocate(string Address, string Path = "event") : IRequest<Residence>;
[Name("forget-resident")] internal sealed record ForgetResident : IRequest<Residence>;
[Name("where-resident")] internal sealed record Where : IRequest<Residence>;
[Name("residence")] internal sealed record Residence(string Address = "");
[Name("relocated")] internal sealed record Relocated(string Address);
[Name("post-stamp")] internal sealed record Stamp(string Text) : IRequest<Residence>;
[Name("post-card")] internal sealed record PostCard(string Text);

[Name("by-address"), UniqueIndex] internal sealed record ByAddress([IndexKey(Totals = true)] string Address);

internal sealed record Registration(string Id, string? Address);

internal sealed record AddressOf(string Id) : IQuery<string>;

/// <summary>Puts an address into the place that its request names.</summary>
internal sealed class Resident(Entities<PostOffice> offices) : Entity<Residence, Relocated>, IResident,
    IHandlesAsync<Relocate, Residence>, IHandles<ForgetResident, Residence>, IHandles<Where, Residence>, IHandles<PostCard>,
    IIndexes<Residence, ByAddress>
{
    public static void Index(Residence state, ICollection<ByAddress> rows) => rows.Add(new(state.Address));

    public async Task<Residence> HandleAsync(Relocate request)
    {
        switch (request.Path)
        {
            case "event": Record(new Relocated(request.Address)); break;
            case "topic": Emit(new Relocated(request.Address)); break;
            case "timer": Schedule("card", TimeSpan.FromDays(1), new PostCard(request.Address)); break;
            case "message": Send<PostOffice>("far", new PostCard(request.Address)); break;
            case "ask": await offices["near"].Ask(new Stamp(request.Address)); break;
            case "token": await offices["far"].Ask(new Stamp(request.Address), token: $"of {Id}"); break;
        }

        return State;
    }

    public Residence Handle(ForgetResident request)
    {
        Erase();
        return State;
    }

    public Residence Handle(Where request) => State;

    public void Handle(PostCard message) => Record(new Relocated(message.Text));

    protected override Residence Apply(Residence state, object change) => new(((Relocated)change).Address);
}

/// <summary>Records only that it was asked, and by whom.</summary>
internal sealed class PostOffice(Street street) : Entity<Residence>, IHandles<Stamp, Residence>, IHandles<PostCard>
{
    public Residence Handle(Stamp request)
    {
        street.Seen.Enqueue($"ask by {Context["user"]}");
        Record(new Relocated(""));
        return new Residence(request.Text);
    }

    public void Handle(PostCard message) => street.Seen.Enqueue("card");

    protected override Residence Apply(Residence state, object change) => state;
}

/// <summary>Lets a test watch and disturb the program.</summary>
internal sealed class Street
{
    public ConcurrentQueue<string> Seen { get; } = [];

    public bool IsBlocked { get; set; }
}

internal sealed class Announcer(Topic<Relocated> moves, Street street) : IEffectHandler<Relocated>
{
    public async Task HandleAsync(Effect<Relocated> effect, CancellationToken cancellation)
    {
        if (street.IsBlocked)
            throw new IOException("blocked");
        await moves.PublishAsync(effect.Value, cancellation);
        street.Seen.Enqueue("published");
    }
}

internal sealed class Register : StateMachine<Registration, bool>, IProjection<Resident, Registration>, IAnswers<AddressOf, string>
{
    private StateDictionary<string, string> Addresses => Dictionary<string, string>("addresses");

    public Registration CommandOf(ProjectedEvent change) =>
        new(change.EntityId, change.Event is EntityErased ? null : ((Relocated)change.Event).Address);

    public string Answer(AddressOf query) => Addresses.GetValueOrDefault(query.Id) ?? "";

    protected override bool Apply(Registration command)
    {
        if (command.Address is null)
            return Addresses.Remove(command.Id);
        Addresses[command.Id] = command.Address;
        return true;
    }
}

/// <summary>A read model outside of the cluster, which reads all events.</summary>
internal sealed class Gazette(Street street) : AtLeastOnceProjection
{
    protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
    {
        if (envelope.Event is EntityErased)
            street.Seen.Enqueue(street.IsBlocked ? throw new FormatException("blocked") : $"erased {envelope.PersistenceId}");
        return Task.CompletedTask;
    }
}

/// <summary>A test with residents, on nodes with disks and a journal of three groups.</summary>
public abstract class ErasureTest : IAsyncLifetime
{
    private protected Street Street { get; } = new();

    private protected MixedCluster Cluster => field ??= new MixedCluster { Service = Street };

    private protected string Hocon { get; set; } = "";

    private protected bool HasProjection { get; set; } = true;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();

    private protected static string NewMarker() => Guid.NewGuid().ToString("N");

    private protected static EntityRef ResidentAt(DiaryApp app, string id = "ann") => app.Get<Entities<Resident>>()[id];

    private protected static IClusterAdmin AdminOf(DiaryApp app) => app.System.GetClusterAdmin();

    private protected static Task CatchUpAsync(DiaryApp app, string id = "ann") =>
        ResidentAt(app, id).WaitForProjectionAsync("register", DiaryApp.Patience);

    private protected static async Task<EntityErasureEntry> ShowAsync(DiaryApp app, string id = "ann") =>
        (await HostParts.Of(app.System).EntityViews.Find(JournalOf(app))!.ShowAsync("residents", id, default))!.Erasure!;

    private protected static Task ShowsAsync(DiaryApp app, string done, string id = "ann") => Eventually.TrueAsync(
        $"'{done}' is done", async () => (await ShowAsync(app, id)).Done.Exists(line => line.StartsWith(done, StringComparison.Ordinal)));

    private protected static Task HealthIsAsync(DiaryApp app, HealthStatus status, string text = "") => Eventually.TrueAsync(
        $"the erasures are {status}",
        async () => await MixedCluster.HealthAsync(app, "erasures") is var check
            && check.Status == status && $"{check.Description}".Contains(text));

    private static string JournalOf(DiaryApp app) => HostParts.Of(app.System).Journals.DefaultData!.Known!.Names[0];

    private protected void Declare(ActorsBuilder app)
    {
        app.AddEntity<Resident>("residents", shards: 2).AddEntity<PostOffice>("offices", shards: 2)
            .AddEffectHandler<Announcer>("residents", new() { RetryAfter = TimeSpan.FromMilliseconds(100) })
            .AddTopic<Relocated>("moves")
            .ConfigureAkka(akka => akka.AddHocon($"akka.persistence.journal.replicated.groups = 3\n{Hocon}", HoconAddMode.Prepend));
        if (HasProjection)
            app.AddProjection<Register>("register");
    }

    private protected bool IsInFiles(string marker, string folder = "") =>
        StoredFiles.With(Path.Combine(Cluster.Folder, folder), marker).Count > 0;
}
