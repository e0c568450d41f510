using Actors.Broadcast;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting.Http;

/// <summary>A request to a route. Finds the group or keyspace that its path names, or throws the problem of an unknown one.</summary>
internal sealed class ApiRequest(HttpContext context, IServiceProvider services)
{
    private const int MaxNamed = 20;        // how many groups an error names

    public HttpContext Context => context;

    /// <summary>The token with which the request was admitted. Null for none.</summary>
    public Token? Token { get; set; }

    /// <summary>Who has sent the request, in words for a log.</summary>
    public string Caller => Token is not null ? $"token '{Token.Name}'"
        : context.User.Identity is { IsAuthenticated: true } user ? $"user '{user.Name?.ReplaceLineEndings(" ")}'"
        : "a client without a token";

    public IReplication Replication => Get<IReplication>();

    public IClusterAdmin Admin => Get<IClusterAdmin>();

    /// <summary>The group or keyspace in the path. Null when the path has neither.</summary>
    public Scope? ScopeOfPath => context.Request.RouteValues["keyspace"] is string keyspace ? Scope.Keyspace(keyspace)
        : context.Request.RouteValues["group"] is string group ? Scope.Group(group)
        : null;

    /// <summary>The name in the path, which may be that of any group.</summary>
    public string GroupName => (string)context.Request.RouteValues["group"]!;

    /// <summary>The group of an operation, which may be a shard.</summary>
    public GroupId GroupOrShard => KeyspaceOfShard(GroupName) is null ? Group.Id : new GroupId(GroupName);

    public CatalogGroup Group
    {
        get
        {
            var group = Get<IGroupCatalog>().Find(GroupName) ?? throw new ProblemException(Problem.NoSuchGroup(WhyNoGroup()));
            if (group.IsLossy)
                context.Response.Headers[HttpApi.LossyHeader] = "true";
            return group;
        }
    }

    /// <summary>The keys of the group or keyspace. Another state machine would take their commands for its own.</summary>
    public KeyValueClient Keys => new(context.Request.RouteValues.ContainsKey("keyspace") ? KeyspaceWithKeys.Keys
        : Group is { IsKeyValue: true } group ? ClientOf(group.Id)
        : throw NoKeys($"group '{GroupName}'"));

    public IKeyspace KeyspaceWithKeys => Keyspace is var keyspace && keyspace is Sharding.Keyspace { HasKeys: false }
        ? throw NoKeys($"keyspace '{keyspace.Name}'")
        : keyspace;

    public IKeyspace Keyspace
    {
        get
        {
            var name = (string)context.Request.RouteValues["keyspace"]!;
            return Replication.AllKeyspaces().FirstOrDefault(keyspace => keyspace.Name == name)
                ?? throw new ProblemException(
                    new Problem(404, "keyspace-not-found", $"there is no keyspace '{name}': {Listed(Replication.Keyspaces)}"));
        }
    }

    public IBroadcastGroup BroadcastGroup
    {
        get
        {
            var broadcast = Get<IBroadcast>();
            var known = broadcast.Groups.Select(id => id.Value).Except(Get<NodeInfo>().OwnBroadcastGroups).Order().ToList();
            return known.Contains(GroupName)
                ? broadcast.Group(new GroupId(GroupName))
                : throw new ProblemException(Problem.NoSuchGroup($"there is no broadcast group '{GroupName}': {Listed(known)}"));
        }
    }

    /// <summary>A singleton of the host.</summary>
    public T Get<T>() where T : notnull => services.GetRequiredService<T>();

    /// <summary>The keyspace that has a shard with this name. Null for none.</summary>
    public string? KeyspaceOfShard(string name) =>
        Replication.AllKeyspaces().FirstOrDefault(keyspace => keyspace.Shards.Any(shard => shard.Value == name))?.Name;

    private static ProblemException NoKeys(string subject) => new(
        new Problem(400, "not-key-value", $"{subject} has a state machine of its own, and no keys: name one with the key-value map"));

    private static string Listed(IReadOnlyCollection<string> names) =>
        names.Count == 0 ? "this node's configuration has none" : $"there are {string.Join(", ", names)}";

    public IReplicatedGroup ClientOf(GroupId group)
    {
        try
        {
            return Replication.Group(group);
        }
        catch (KeyNotFoundException)
        {
            throw new ProblemException(Problem.NoSuchGroup(WhyNoGroup()));      // it was deleted just now
        }
    }

    private string WhyNoGroup()
    {
        if (KeyspaceOfShard(GroupName) is { } keyspace)
            return $"group '{GroupName}' holds a shard: its keys are those of keyspace '{keyspace}'";
        var known = Replication.Groups;
        return $"there is no group '{GroupName}': " + (known.Count == 0
            ? $"the configuration has only keyspaces ({string.Join(", ", Replication.Keyspaces)})"
            : $"there are {string.Join(", ", known.Take(MaxNamed))}{(known.Count > MaxNamed ? " and others" : "")}");
    }
}
