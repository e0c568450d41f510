using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Actors.Persistence;
using Actors.Replication;
using Microsoft.AspNetCore.Http;
using static Actors.Hosting.Http.ApiContent;
using static Actors.Hosting.Http.ApiParameter;

namespace Actors.Hosting.Http;

/// <summary>A lease that is held.</summary>
/// <param name="FreeInMs">When the answering node would give it to another owner. The holder must count on its own clock.</param>
internal sealed record LeaseDocument(string Owner, long FencingToken, long FreeInMs);

/// <summary><c>/v1/groups/{group}/leases/{name}</c>. The first lease in the group <c>leases</c> creates that group.</summary>
internal static class LeaseEndpoints
{
    public const string DefaultGroup = "leases";
    public const long MinTtlMs = 100;
    public const long MaxTtlMs = TimeSpan.MillisecondsPerDay;
    public const string NameRule = "must be 1 to 256 of a-z, A-Z, 0-9 and - _ . : @, and begin with a letter or digit";

    private const string Lease = "/v1/groups/{group}/leases/{name}";
    private const string FencingToken = "fencing-token";
    private const int MaxNameBytes = 256;

    public static ApiRoute[] Routes() =>
    [
        new("GET", Lease, Right.Read, "getLease", "Says who holds a lease.", ShowAsync) { Answer = Json<LeaseDocument>() },
        new("POST", Lease, Right.Write, "acquireLease", "Takes a lease, unless another owner holds it.", AcquireAsync)
        { Parameters = [Required("ttl-ms", "integer"), "owner", Header("Idempotency-Key")], Answer = Json<LeaseDocument>() },
        new("PUT", Lease, Right.Write, "renewLease", "Renews a lease for its time to live.", RenewAsync)
        { Parameters = [Required(FencingToken, "integer")], Answer = Json<LeaseDocument>() },
        new("DELETE", Lease, Right.Write, "releaseLease", "Gives a lease back.", ReleaseAsync)
        { Parameters = [Required(FencingToken, "integer")] },
    ];

    public static bool IsName(string name) => name.Length is > 0 and <= MaxNameBytes && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or ':' or '@');

    private static async Task ShowAsync(ApiRequest request)
    {
        _ = new Query(request.Context);
        var name = NameOf(request);
        var lease = AwaitsCreation(request) ? null : await request.Get<LeaseAgent>().ReadAsync(GroupOf(request), name);
        await AnswerAsync(request, lease ?? throw new ProblemException(new Problem(404, "lease-not-found", $"lease '{name}' is free")));
    }

    private static async Task AcquireAsync(ApiRequest request)
    {
        var (query, name) = (new Query(request.Context, "ttl-ms", "owner"), NameOf(request));
        query.Required("ttl-ms", "how long the lease lasts without a renewal");
        var (ttl, owner) = (query.Number("ttl-ms", MinTtlMs, MaxTtlMs, 0), Encoding.UTF8.GetString(query.Bytes("owner")));
        if (query.Bytes("owner").Length > MaxNameBytes || owner.Any(char.IsControl))
            throw new ProblemException(Problem.BadParameter("owner", $"must be one line of at most {MaxNameBytes} bytes"));
        var holder = HolderOf(KeysEndpoints.TokenOf(request.Context.Request), ttl, owner);
        if (AwaitsCreation(request))
            await CreateGroupAsync(request);
        var lease = await request.Get<LeaseAgent>().AcquireAsync(GroupOf(request), name, owner, holder, TimeSpan.FromMilliseconds(ttl));
        if (lease.Record.Holder != holder)
        {
            var detail = $"lease '{name}' is held by {(lease.Record.Owner.Length > 0 ? $"'{lease.Record.Owner}'" : "another owner")}";
            throw new ProblemException(new Problem(409, "lease-held", detail) { RetryAfter = (int)Math.Ceiling(lease.Left.TotalSeconds) });
        }

        await AnswerAsync(request, lease);
    }

    private static async Task RenewAsync(ApiRequest request)
    {
        var (name, token) = (NameOf(request), FencingTokenOf(request));
        await AnswerAsync(request, await request.Get<LeaseAgent>().RenewAsync(GroupOf(request), name, token)
            ?? throw new ProblemException(new Problem(409, "lease-lost", $"lease '{name}' is not held with fencing token {token}")));
    }

    private static async Task ReleaseAsync(ApiRequest request)
    {
        var (name, token) = (NameOf(request), FencingTokenOf(request));
        await request.Get<LeaseAgent>().ReleaseAsync(GroupOf(request), name, token);
        request.Context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static Task AnswerAsync(ApiRequest request, SeenLease lease) => request.Context.AnswerAsync(
        new LeaseDocument(lease.Record.Owner, lease.Record.Token, (long)Math.Ceiling(lease.Left.TotalMilliseconds)));

    /// <summary>Only the repetition of a request with an idempotency token is the same holder.</summary>
    private static UInt128 HolderOf(byte[] token, long ttl, string owner) => BinaryPrimitives.ReadUInt128LittleEndian(token.Length == 0
        ? RandomNumberGenerator.GetBytes(16)
        : SHA256.HashData([.. Encoding.UTF8.GetBytes($"{ttl} {owner}\n"), .. token]));

    private static string NameOf(ApiRequest request) => request.Context.Request.RouteValues["name"] is string name && IsName(name)
        ? name
        : throw new ProblemException(Problem.BadParameter("name", NameRule));

    private static long FencingTokenOf(ApiRequest request)
    {
        var query = new Query(request.Context, FencingToken);
        query.Required(FencingToken, "the number that came with the lease");
        return query.Number(FencingToken, 1, long.MaxValue, 0);
    }

    private static IReplicatedGroup GroupOf(ApiRequest request) => request.Group is { HasLeases: true, IsLossy: false } group
        ? request.ClientOf(group.Id)
        : throw new ProblemException(Problem.BadParameter(
            "group", $"'{request.GroupName}' cannot keep leases: name a durable group with state-machine = {LeaseMachine.Name}"));

    private static bool AwaitsCreation(ApiRequest request) =>
        request.GroupName == DefaultGroup && request.Get<IGroupCatalog>().Find(DefaultGroup) is null;

    private static async Task CreateGroupAsync(ApiRequest request)
    {
        var (_, error) = await request.Get<IGroupCatalog>().TryCreateAsync(
            DefaultGroup, new Dictionary<string, string> { ["state-machine"] = LeaseMachine.Name });
        if (AwaitsCreation(request))
            throw new ProblemException(Problem.Of(Outcome.Unavailable, $"this node has not started group '{DefaultGroup}': {error}"));
    }
}
