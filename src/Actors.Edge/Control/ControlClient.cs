using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Edge.Certificates;
using Actors.Edge.Settings;
using Actors.Edge.Signing;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Configuration;

namespace Actors.Edge.Control;

/// <summary>Reads and changes the state of the control group.</summary>
/// <remarks>Wrong input causes a <see cref="ConfigurationException"/>. A refusal or silence of the group causes an <see cref="OperationFailedException"/>.</remarks>
internal sealed record ControlClient(IReplicatedGroup Group, NetworkSettings Network)
{
    private const int MaxTargets = 100;
    private const int MaxTargetBytes = 16_000;

    /// <summary>The idempotency token of the next command.</summary>
    public ReadOnlyMemory<byte> Token { get; init; }

    /// <param name="configured">The name in the configuration. A distribution with such a name is created only once.</param>
    public Task<Change> CreateAsync(JsonObject settings, string configured = "") => SubmitAsync<Change>(new(ControlOperation.Create, configured) { Edition = EditionOf(settings) });

    /// <param name="change">Gets the latest settings, and returns the new ones.</param>
    /// <param name="firstEdges">The edges that try the settings first. None for all edges at once.</param>
    public async Task<Change> SetAsync(string name, Func<JsonObject, JsonObject> change, IReadOnlyList<string> firstEdges)
    {
        var latest = await FindAsync(name);
        var stored = latest.Distribution!.Editions().Last().Json;
        var edition = EditionOf(change(JsonNode.Parse(stored)!.AsObject()), stored);
        return await SubmitAsync<Change>(new(ControlOperation.Set, name) { Revision = latest.Revision, Edition = edition, FirstEdges = firstEdges });
    }

    /// <summary>Gives the staged settings to all edges, or withdraws them for a <paramref name="reason"/>.</summary>
    public Task<Change> EndStageAsync(Change staged, string? reason) =>
        SubmitAsync<Change>(new(reason is null ? ControlOperation.Promote : ControlOperation.StopRollOut, staged.Distribution!.Id) { Revision = staged.Revision, Reason = reason });

    public Task<Change> DeleteAsync(string name) => SubmitAsync<Change>(new(ControlOperation.Delete, name));

    public Task<Change> InvalidateAsync(string name, IReadOnlyList<string> targets)
    {
        if (targets.Count is 0 or > MaxTargets || Json.Write(targets).Length > MaxTargetBytes)
            throw new ConfigurationException($"an invalidation has 1 to {MaxTargets} targets with at most {MaxTargetBytes} bytes, such as /a, /news/* or tag:NAME");
        return targets.FirstOrDefault(target => !InvalidationTarget.IsValid(target)) is { } wrong
            ? throw new ConfigurationException($"'{wrong}' is nothing to invalidate: write a path such as /a, a path with * at its end such as /news/*, or tag:NAME")
            : SubmitAsync<Change>(new(ControlOperation.Invalidate, name) { Targets = targets });
    }

    public Task<Change> AddKeyAsync(string id, string group, string publicKey)
    {
        if (!Distribution.IsName(id) || !Distribution.IsName(group))
            throw new ConfigurationException($"'{(Distribution.IsName(id) ? group : id)}' is not a name for a key or key group: use up to 64 letters, digits, '.', '_' and '-'");
        using var key = PemKey.TryRead(publicKey) ?? throw new ConfigurationException($"the key {PemKey.Rule}");
        return SubmitAsync<Change>(new(ControlOperation.AddKey) { Key = new SigningKey(id, group, key.PublicPem) });
    }

    /// <summary>Adds a key of a restored backup again. The group refuses that if the key was withdrawn meanwhile.</summary>
    public async Task<Change> ConfirmKeyAsync(string id)
    {
        var key = (await NewsAsync(0)).Changes.Select(change => change.Key).FirstOrDefault(key => key?.Id == id);
        return key?.Suspended().Unconfirmed is { } pem
            ? await AddKeyAsync(id, key.Group, pem)
            : throw GroupOperator.Refused($"{ControlMachine.Missing}key '{id}' to confirm: 'actors distribution key list' names all");
    }

    public Task<Change> WithdrawKeyAsync(string id) => SubmitAsync<Change>(new(ControlOperation.WithdrawKey, id));

    public Task<Grant> DrawAsync(string origin, Draw draw) => SubmitAsync<Grant>(new(ControlOperation.Draw, origin) { Draw = draw }, Network.PeerTimeout);

    public Task<TrafficAccount[]> AddTrafficAsync(TrafficBatch batch) =>
        SubmitAsync<TrafficAccount[]>(new(ControlOperation.AddTraffic, Network.Node) { Traffic = batch }, Network.PeerTimeout);

    /// <summary>The traffic of each distribution that has had viewers in this month or the one before, or that has an alarm.</summary>
    public async Task<List<(TrafficAccount Account, TrafficAlarm? Alarm)>> TrafficAsync(DateOnly today)
    {
        List<TrafficAccount> accounts = [];
        for (var hasMore = true; hasMore;)
        {
            var page = await QueryAsync<TrafficAccount[]>(new(ControlOperation.Traffic, accounts.LastOrDefault()?.Distribution ?? ""));
            accounts.AddRange(page.Select(account => account.On(today)));
            hasMore = page.Length == TrafficLedger.PageSize;
        }

        var records = (await NewsAsync(0)).Changes.Select(change => change.Distribution).OfType<DistributionRecord>().ToList();
        var settings = records.ToDictionary(record => record.Id, record => record.Current?.Json);
        return
        [
            .. from account in accounts.UnionBy(records.Select(record => new TrafficAccount(record.Id, today, 0, 0, 0)), IdOf)
               let alarm = TryRead(settings.GetValueOrDefault(account.Distribution))?.Alarm
               where alarm is not null || account.InMonth + account.InMonthBefore > 0
               select (account, alarm),
        ];

        static string IdOf(TrafficAccount account) => account.Distribution;
    }

    public Task<Change> SetCertificateAsync(HostCertificate record) =>
        SubmitAsync<Change>(new(ControlOperation.SetCertificate) { Certificate = record });

    public Task<SealedKey> AddAccountAsync(string name, SealedKey proposed) =>
        SubmitAsync<SealedKey>(new(ControlOperation.AddAccount, name) { AccountKey = proposed });

    /// <summary>Ends the wait of a group that has lost its settings. Returns the revision with which the edges drop all sites.</summary>
    public Task<long> BeginEmptyAsync() => SubmitAsync<long>(new(ControlOperation.BeginEmpty));

    public Task<Change> FindAsync(string name) => QueryAsync<Change>(new(ControlOperation.Find, name));

    public Task<string[]> StagedAsync() => QueryAsync<string[]>(new(ControlOperation.Staged));

    public Task<BudgetAccount[]> BudgetsAsync() => QueryAsync<BudgetAccount[]>(new(ControlOperation.Budgets));

    /// <summary>All pages of news as one.</summary>
    /// <param name="after">0 for the whole state.</param>
    public async Task<News> NewsAsync(long after, TimeSpan? timeout = null)
    {
        var news = await QueryAsync<News>(new(ControlOperation.News) { Revision = after }, timeout);
        while (news.HasMore)
        {
            var page = await QueryAsync<News>(new(ControlOperation.News) { Revision = news.Through, IsWhole = news.After == 0 }, timeout);
            if (page.History != news.History || page.After != news.Through)
                return await NewsAsync(0, timeout);
            news = page with { After = news.After, Changes = [.. news.Changes.ExceptBy(page.Changes.Select(change => change.Subject()), change => change.Subject()), .. page.Changes] };
        }

        return news;
    }

    /// <summary>About the newest settings of the distribution that has changed.</summary>
    public IReadOnlyList<string> WarningsOf(Change change) =>
        TryRead(change.Distribution?.Editions().LastOrDefault()?.Json)?.WarningsAt(Network.Local) ?? [];

    /// <summary>These may stay, so that they hold up no other change and can be corrected one by one.</summary>
    private IReadOnlyList<string> MisleadingIn(string? stored) => TryRead(stored)?.Misleading ?? [];

    private Distribution? TryRead(string? stored)
    {
        try
        {
            return stored is null ? null : Distribution.Read(stored, Network);
        }
        catch (ConfigurationException)
        {
            return null;    // the network has changed, and may have lost the region of the shield
        }
    }

    private Edition EditionOf(JsonObject settings, string? stored = null)
    {
        var json = Presets.Expand(settings).ToJsonString(Json.Options);
        var read = Distribution.Read(json, Network);
        if (read.Misleading.Except(MisleadingIn(stored)).FirstOrDefault() is { } line)
            throw new ConfigurationException($"distribution: {line}");
        if (read.AcmeRefusal(Network) is { } refusal)
            throw new ConfigurationException($"distribution.acme = on {refusal}");
        var origins = read.Behaviors.SelectMany(behavior => behavior.Servers).Where(origin => !OriginAddress.IsBucket(origin))
            .Select(origin => new Uri(origin));
        var edition = new Edition(
            json, Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(read.Content))), read.Asks, read.Hosts,
            [.. origins.Where(origin => origin.HostNameType is UriHostNameType.Dns && !origin.IsLoopback).Select(origin => origin.IdnHost).Distinct()], read.Budgets);

        // Two editions must fit into one message.
        return Json.Write(edition).Length <= 28_000 ? edition : throw new ConfigurationException("distribution has too many hosts and origins: divide them among several distributions");
    }

    private async Task<T> SubmitAsync<T>(ControlRequest request, TimeSpan? timeout = null) => Read<T>(await Group.TrySubmitAsync(Json.Write(request), Token, timeout));

    private async Task<T> QueryAsync<T>(ControlRequest request, TimeSpan? timeout = null) => Read<T>(await Group.TryQueryAsync(Json.Write(request), ReadMode.Barrier, timeout));

    private static T Read<T>(GroupReply reply) => reply.Outcome is Outcome.Ok ? Json.Read<T>(reply.Payload.Span) : throw new OperationFailedException(reply.Outcome, reply.Error);
}
