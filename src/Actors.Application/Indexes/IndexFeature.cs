using System.Diagnostics.CodeAnalysis;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence;
using Actors.Persistence.IndexStore;
using Actors.Replication;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Indexes;

/// <summary>Builds and repairs the indexes of this node's entities, each on the oldest member that has it.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no wait handle.")]
internal sealed class IndexFeature : NodeFeature
{
    private const int BuildersAtOnce = 2;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _places = new(BuildersAtOnce);
    private readonly IServiceProvider _services;

    /// <exception cref="ConfigurationException">Two classes have the same index.</exception>
    public IndexFeature(ActorsBuilder declared, IServiceProvider services)
    {
        _services = services;
        All =
        [
            .. from entity in declared.Durable.Values
               from index in entity.Class.Indexes
               select new HostedIndex(entity, index, declared.Names, declared.Upgrades),
        ];
        if (All.GroupBy(index => index.Layout.Type).FirstOrDefault(owners => owners.Count() > 1) is { } shared)
        {
            var names = string.Join(" and ", shared.Select(index => $"'{index.Owner.Name}'"));
            throw new ConfigurationException($"the entities {names} both have the index {shared.Key.Name}: give each a record of its own");
        }
    }

    public HostedIndex[] All { get; }

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Serving, Start)];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("indexes", CheckAsync)];

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        foreach (var index in All)
        {
            NodeRole.Add(akka, index.Role);
            NodeRole.Add(akka, index.RoleOfCode);
        }
    }

    private static async Task<HealthCheckResult> CheckAsync(HostParts parts, CancellationToken stop) =>
        await parts.IndexAdmin.FindTroublesAsync(stop).ConfigureAwait(false) is [_, ..] troubles
            ? HealthCheckResult.Degraded(string.Join("; ", troubles))
            : HealthCheckResult.Healthy();

    private void Start(HostParts parts)
    {
        var host = parts.Entities;
        var news = parts.IndexNews;
        var gate = parts.Plan.ContractGate!;
        foreach (var index in All)
        {
            var entity = parts.Plan.Features.OfType<IEntityFeature>().First(feature => feature.Type == index.Owner.Class.Type);
            var oldest = new OldestMember(host.System, host.Node.Jobs, index.Role, jobs =>
                jobs.Start($"find the journal of {index.Name}", stop => BeginAsync(jobs, stop)));
            oldest.Subscribe(furtherRole: entity.Role);

            async Task BeginAsync(Jobs jobs, CancellationToken stop)
            {
                await gate.Opened.WaitAsync(stop).ConfigureAwait(false);
                StartJobs(index, host, await host.Journal.Settled.WaitAsync(stop).ConfigureAwait(false), news, jobs);
            }
        }
    }

    private void StartJobs(HostedIndex index, EntityHost host, JournalGroups groups, IndexNews news, Jobs jobs)
    {
        var cluster = Cluster.Get(host.System);
        var replay = new RowReplay(index, host, _services);
        foreach (var (number, group) in groups.Unchecked.Index())
        {
            var builder = new IndexBuilder(index, groups, number, replay, HasOnlyOwnCode, _places);
            var work = news.Of(group).Listen(IndexKeys.BuildTopic, jobs.Stopping);
            jobs.Repeat($"build the index {index.Name}", Pause, stop => builder.RunAsync(work, stop));
            if (!index.In(groups).Definition.UsesClaims)
                continue;
            var sweeper = new ClaimSweeper(index.In(groups), group);
            var reviews = news.Of(group).Listen(IndexKeys.SweepTopic, jobs.Stopping);
            jobs.Repeat($"sweep the claims of {index.Name}", Pause, stop => sweeper.RunAsync(reviews, stop));
        }

        bool HasOnlyOwnCode() => cluster.State.Members.All(member => !member.HasRole(index.Role) || member.HasRole(index.RoleOfCode));
    }
}
