using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using Actors.Hosting.Http;
using Actors.Tests.NodeTests;
using Actors.Tests.StorageTests;
using Akka.Configuration;
using CsCheck;

namespace Actors.Tests.HttpHostingTests;

/// <summary>Named tokens and their rights.</summary>
public sealed partial class RightsTests : IDisposable
{
    private const string First = "0123456789abcdef";
    private const string Key = "/v1/groups/default/keys/a";

    private static readonly string[] Rights = ["read", "write", "operate"];

    private readonly TemporaryFolder _folder = new();

    private string TokensFile => Path.Combine(_folder.Root, "tokens");

    public void Dispose() => _folder.Dispose();

    /// <summary>A path of the route, with the group <c>default</c> and the keyspace <c>users</c>.</summary>
    internal static string PathOf(ApiRoute route) => Parameter().Replace(route.Path, name => name.Value switch
    {
        "{group}" => "default",
        "{keyspace}" => "users",
        "{file}" => "main.js",
        _ => "1",
    });

    [Fact, Gate]
    public async Task Every_route_admits_exactly_the_tokens_with_its_right_for_its_group()
    {
        var tokens = new List<(string Secret, int Right, string Limit)> { (First, 2, ""), ("", -1, ""), ("wrong", -1, "") };
        foreach (var (right, word) in Rights.Index())
        {
            foreach (var limit in (string[])["", "group default", "keyspace users", "group users", "keyspace default"])
                tokens.Add((await NewAsync($"t{tokens.Count}", word, limit.Length == 0 ? [] : $"--{limit}".Split(' ')), right, limit));
        }

        await using var node = await StartAsync(First);
        var routes = node.Endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<ApiRoute>()!).ToList();
        Assert.True(routes.Count > 50);
        foreach (var (route, (secret, right, limit)) in routes.SelectMany(_ => tokens, (route, token) => (route, token)))
        {
            // The unknown parameter ends an admitted request before it does anything.
            var path = PathOf(route) + (route.Path == "/v1/status" ? "" : "?unknown=1");
            var concerns = route.Path.Contains("{keyspace}") ? "keyspace users" : route.Path.Contains("{group}") ? "group default" : "";
            var expected = IsOpen(route) ? "admitted"
                : right < 0 ? "401"
                : route.Path == "/v1/openapi.json" || (right >= NeededFor(route) && (limit.Length == 0 || limit == concerns)) ? "admitted"
                : "403";
            foreach (var method in route.Method == "GET" ? (string[])["GET", "HEAD"] : [route.Method])
            {
                var status = (int)await StatusAsync(node, secret, HttpMethod.Parse(method), path);
                var request = $"{method} {path} with the right {right} for '{limit}'";
                Assert.Equal($"{request}: {expected}", $"{request}: {(status is 401 or 403 ? $"{status}" : "admitted")}");
            }
        }

        // The rules of the manual, apart from the route table.
        static bool IsOpen(ApiRoute route) => route.Path is "/" or "/page/{file}" or "/healthz/live" or "/healthz/ready"
            or "/healthz/serving" or "/healthz/can-stop";

        static int NeededFor(ApiRoute route) => route.Method == "GET"
            ? (route.Path.Split('/')[^1] is "backup" or "backups" or "runs" or "{run}" or "deletion" or "backlog" or "accept-loss"
                or "shard-keys" or "state" or "items" or "waiting" or "check" ? 2 : 0)
            : route.Path.Split('/') is [_, _, "groups" or "keyspaces", _, "keys" or "puts" or "transactions" or "leases", ..]
                || route.Path is "/v1/broadcast/{group}" or "/v1/distributions/{id}/invalidations" ? 1 : 2;
    }

    [Fact, Gate]
    public async Task A_token_for_a_keyspace_covers_its_shards_and_their_status()
    {
        await using var node = new WebNode
        {
            Replication = options => options.AddKeyspace("users", () => new Actors.Replication.KeyValue.KeyValueMachine()),
        };
        var (all, users) = (await NewAsync("all", "read"), await NewAsync("users", "operate", "--keyspace", "users"));
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port, configure: options => options.TokensFile = TokensFile));
        await node.ReadyAsync("");
        var status = await (await node.SendAsync("GET /v1/status", null, ("Authorization", $"Bearer {all}"))).JsonAsync();
        var shard = status.GetProperty("groups").EnumerateArray().Last().GetProperty("name").GetString()!;

        await WebNode.RunAsync("verify", "--group", shard, "--at", node.Url, "--token", users);
        await WebNode.RunAsync("shards", "--why", shard, "--at", node.Url, "--token", users);
        await WebNode.RunAsync("status", "--group", shard, "--at", node.Url, "--token", users);
        Assert.Equal(
            (2, "", "token 'users' is limited to keyspace:users, but this request concerns group:default\n"),
            await TestTerminal.RunAsync("status", "--group", "default", "--at", node.Url, "--token", users));
    }

    [Fact, Gate]
    public async Task The_port_of_a_web_application_needs_the_tokens_of_its_mapped_routes()
    {
        var (port, token) = (Ports.Free(), await NewAsync("one", "read", "--group", "default"));
        await using var node = new WebNode();
        await node.StartWebAsync(
            app => app.MapReplication("/actors"), api => api.TokensFile = TokensFile, akka => akka.WithReplicationApi(port));
        await node.ReadyAsync("/actors");

        using var refused = await node.Http.GetAsync(new Uri($"http://127.0.0.1:{port}/v1/status"));
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        await WebNode.RunAsync("group", "show", "default", "--at", $"http://127.0.0.1:{port}", "--token", token);
    }

    [SkippableFact, Gate]
    public async Task The_file_of_tokens_keeps_its_owner_when_root_changes_it()
    {
        Needs.RequireOnLinux(Environment.IsPrivilegedProcess, "root");
        await NewAsync("old", "read");
        await Process.RunAsync("chown", ["1234:5678", TokensFile]);
        await WebNode.RunAsync("token", "revoke", TokensFile, "old");

        var stat = await Process.RunAndCaptureTextAsync("stat", ["-c", "%u:%g", TokensFile]);
        Assert.Equal("1234:5678\n", stat.StandardOutput);
    }

    [Fact, Gate]
    public async Task Tokens_come_and_go_without_a_restart_and_a_revoked_one_loses_its_watch()
    {
        var old = await NewAsync("old", "read");
        await using var node = await StartAsync();
        using var watch = await node.SendAsync(HttpMethod.Get, "/v1/groups/default/watch", "", ("Authorization", $"Bearer {old}"));
        Assert.Equal(HttpStatusCode.OK, watch.StatusCode);

        var added = await NewAsync("added", "write", "--group", "default", "--keyspace", "users");
        Assert.Equal(HttpStatusCode.NoContent, await StatusAsync(node, added, HttpMethod.Put, Key));
        await File.AppendAllTextAsync(TokensFile, "a wrong line\n");
        await WebNode.RunAsync("token", "revoke", TokensFile, "old");

        await Assert.ThrowsAsync<HttpRequestException>(() => watch.TextAsync().WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, old, HttpMethod.Get, Key));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, added, HttpMethod.Get, Key));
        File.Delete(TokensFile);
        foreach (var secret in (string[])[old, added, ""])      // an unknown token makes the node read the file
            Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, secret, HttpMethod.Get, Key));
    }

    [Fact]
    public async Task The_file_keeps_only_a_hash_which_is_no_token()
    {
        var secret = await NewAsync("shop", "write", "--group", "default", "--keyspace", "users");
        var line = await File.ReadAllTextAsync(TokensFile);
        await using var node = await StartAsync();

        Assert.Matches("^shop write sha256:[0-9a-f]{64} group:default keyspace:users\n$", line);
        Assert.DoesNotContain(secret, line, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, line.Split(' ')[2][7..], HttpMethod.Get, Key));
        Assert.Equal("shop write group:default keyspace:users", await WebNode.RunAsync("token", "list", TokensFile));
    }

    [Theory, Gate]
    [InlineData("new|shop|--right|read", 2, "has a token 'shop' already")]
    [InlineData("new|token|--right|read", 2, "the name of a token must be")]
    [InlineData("new|a b|--right|read", 2, "the name of a token must be")]
    [InlineData("new|b|--right|read|--group|", 2, "is not the name of a group")]
    [InlineData("new|b|--right|all", 2, "all")]
    [InlineData("revoke|nobody", 1, "has no token 'nobody'")]
    public async Task A_wrong_command_leaves_the_file_as_it_was(string command, int exitCode, string message)
    {
        await NewAsync("shop", "read");
        var (before, words) = (await File.ReadAllTextAsync(TokensFile), command.Split('|'));

        var result = await TestTerminal.RunAsync(["token", words[0], TokensFile, .. words[1..]]);

        Assert.Equal((exitCode, "", before), (result.ExitCode, result.Output, await File.ReadAllTextAsync(TokensFile)));
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }

    [Theory, Gate]
    [InlineData("the-secret", "write NAME RIGHT")]
    [InlineData("a read the-secret", "the hash must be")]
    [InlineData("a admin HASH", "the right must be")]
    [InlineData("a read HASH orders", "a limit must be")]
    [InlineData("a read HASH\nb operate HASH", "token 'a' has the same")]
    public async Task A_wrong_line_ends_the_start_and_is_not_quoted(string line, string message)
    {
        await File.WriteAllTextAsync(TokensFile, "# tokens\n" + line.Replace("HASH", "sha256:" + new string('0', 64)));
        await using var node = new WebNode();

        var error = await Assert.ThrowsAsync<ConfigurationException>(
            () => node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port, configure: options => options.TokensFile = TokensFile)));

        Assert.Matches($"tokens, line [23]: {message}", error.Message);
        Assert.DoesNotContain("the-secret", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_is_read_as_it_was_written()
    {
        var name = Gen.String[Gen.Char["abz019"], 1, 8];
        var scope = Gen.Select(Gen.Bool, name, (isGroup, text) => isGroup ? Scope.Group(text) : Scope.Keyspace(text));
        Gen.Select(name, Gen.Enum<Right>().Where(right => right >= Right.Read), Gen.Byte.Array[32], scope.Array[0, 4]).Sample(
            (text, right, hash, scopes) => Token.Parse(new Token(text, right, hash, scopes).ToString()) is var read
                && (read.Name, read.Right) == (text, right) && read.Hash.SequenceEqual(hash) && read.Scopes.SequenceEqual(scopes));
    }

    private static async Task<HttpStatusCode> StatusAsync(NodeServer node, string secret, HttpMethod method, string path)
    {
        using var answer = await node.SendAsync(
            method, path, (string?)null, secret.Length == 0 ? [] : [("Authorization", $"Bearer {secret}")]);
        return answer.StatusCode;
    }

    private Task<string> NewAsync(string name, string right, params string[] limits) =>
        WebNode.RunAsync(["token", "new", TokensFile, name, "--right", right, .. limits]);

    private Task<NodeServer> StartAsync(string? first = null) => NodeServer.StartAsync(first, $"tokens = \"{TokensFile.Escaped()}\"");

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Parameter();
}
