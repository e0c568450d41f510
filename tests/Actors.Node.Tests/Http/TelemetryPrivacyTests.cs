using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Tests.NodeTests;
using Actors.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using OpenTelemetry;
using OpenTelemetry.Trace;

namespace Actors.Tests.HttpHostingTests;

/// <summary>Health checks need no token, and metrics and traces leave the cluster. So none of them may have users' data.</summary>
public sealed class TelemetryPrivacyTests
{
    private const string Secret = "s3cret";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Fact, Gate]
    public async Task Health_checks_and_metrics_have_no_shard_key_payload_or_text_of_an_exception()
    {
        using var limit = new CancellationTokenSource(Limit);
        await using var node = await StartAsync();
        await UseAsync(node);
        await new Poller(limit).UntilAsync(
            () => TextAsync(node, "v1/keyspaces/tellers/backlog?list=parked"), text => text.Contains(Secret, StringComparison.Ordinal));

        _ = TellerOf(node).SubmitAsync($"break {Secret}", timeout: Limit);      // its replica never answers
        await new Poller(limit).UntilAsync(
            () => TextAsync(node, "healthz/ready"), text => text.Contains("out of service", StringComparison.Ordinal));

        Assert.Contains("actors_replica_role", await TextAsync(node, "metrics"), StringComparison.Ordinal);
        foreach (var path in (string[])["healthz/live", "healthz/ready", "healthz/serving", "healthz/can-stop", "metrics"])
            Assert.DoesNotContain(Secret, await TextAsync(node, path), StringComparison.Ordinal);
        var checks = (await node.Service<HealthCheckService>().CheckHealthAsync()).Entries.Values;
        Assert.Contains(checks, check => $"{check.Description}".Contains("Teller has thrown InvariantViolation", StringComparison.Ordinal));
        Assert.All(checks, check => Assert.DoesNotContain(
            Secret, $"{check.Description} {check.Exception} {string.Concat(check.Data)}", StringComparison.Ordinal));
        await new Poller(limit).UntilAsync(
            () => node.Lines.Any(line => line.Contains($"out of service: break {Secret}", StringComparison.Ordinal)));
    }

    [Fact, Gate]
    public async Task Spans_have_no_shard_key_payload_or_text_of_an_exception()
    {
        using var limit = new CancellationTokenSource(Limit);
        await using var node = await StartAsync();
        using var source = new ActivitySource(nameof(TelemetryPrivacyTests));
        var recorder = new SpanRecorder();
        using var tracer = Sdk.CreateTracerProviderBuilder()
            .AddSource("Actors", source.Name).SetSampler(new ParentBasedSampler(new AlwaysOffSampler()))
            .AddAspNetCoreInstrumentation(http =>
            {
                http.RecordException = true;
                http.EnrichWithHttpRequest = (span, request) => span.SetTag("url.query", request.QueryString.Value);    // no redaction
            })
            .AddProcessor(recorder).Build();
        var trace = new ActivityContext(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded);

        int requests;
        using (source.StartActivity("test", ActivityKind.Internal, trace))
        {
            requests = await UseAsync(node) + 1;
            await node.SendAsync("GET /own/keys/a?page=2");
        }

        await new Poller(limit).UntilAsync(() => Spans().Count(span => span.Source.Name == "Microsoft.AspNetCore") >= requests);

        var texts = Spans().Select(TextOf).ToList();
        Assert.All(texts, text => Assert.DoesNotContain(Secret, text, StringComparison.Ordinal));
        Assert.Contains(texts, text => text.StartsWith("actors.commit", StringComparison.Ordinal));
        Assert.Contains(texts, text => text.Contains("[http.route, /actors/v1/keyspaces/{keyspace}/keys/{key}]", StringComparison.Ordinal));
        Assert.Contains(texts, text => text.Contains("[url.query, ?page=2]", StringComparison.Ordinal));

        IEnumerable<Activity> Spans() => recorder.Ended.Where(span => span.TraceId == trace.TraceId);

        static string TextOf(Activity span) => $"{span.DisplayName} {span.StatusDescription} {string.Concat(span.TagObjects)} "
            + string.Concat(span.Events.Select(each => each.Name + string.Concat(each.Tags)));
    }

    private static async Task<WebNode> StartAsync()
    {
        var node = new WebNode
        {
            Replication = options =>
            {
                options.AddKeyspace("tellers", () => new Teller());
                options.AddKeyspace("users", () => new KeyValueMachine());
            },
        };
        await node.StartWebAsync(
            app => app.MapReplication("/actors").RequireAuthorization("operators"), add: akka => akka.WithReplicationProbes());
        await node.ReadyAsync("/actors");
        return node;
    }

    /// <summary>Puts the secret into keys, payloads, refusals and exceptions. Returns the number of HTTP requests.</summary>
    private static async Task<int> UseAsync(WebNode node)
    {
        await TellerOf(node).SubmitAsync($"schedule {Secret}", timeout: Limit);
        await TellerOf(node).SubmitAsync($"send {Secret}");
        await Assert.ThrowsAsync<OperationFailedException>(() => TellerOf(node).SubmitAsync($"throw {Secret}"));
        await Assert.ThrowsAsync<OperationFailedException>(() => TellerOf(node).SubmitAsync($"refuse {Secret}"));
        (string Line, HttpStatusCode Status)[] requests =
        [
            ($"PUT users/keys/{Secret}", HttpStatusCode.NoContent),
            ($"PUT users/keys/{Secret}/a%2Fb", HttpStatusCode.NoContent),
            ($"POST users/KEYS/{Secret}?op=incr", HttpStatusCode.Conflict),
            ($"GET users/keys?prefix={Secret}", HttpStatusCode.OK),
            ($"GET tellers/state?key={Secret}", HttpStatusCode.OK),
            ($"GET tellers/state/waiting?key={Secret}", HttpStatusCode.OK),
        ];
        foreach (var (line, status) in requests)
        {
            var request = line.Replace(" ", " /actors/v1/keyspaces/", StringComparison.Ordinal);
            var body = line.StartsWith("PUT", StringComparison.Ordinal) ? Secret : null;
            Assert.Equal(status, (await node.SendAsync(request, body, (WebNode.Login, "ann"))).StatusCode);
            Assert.Equal(HttpStatusCode.Forbidden, (await node.SendAsync(request, body, (WebNode.Login, "eve"))).StatusCode);
        }

        return 2 * requests.Length;
    }

    private static TypedGroup<string, int> TellerOf(WebNode node) => new(node.Service<IReplication>().Keyspace("tellers").Of(Secret));

    private static async Task<string> TextAsync(WebNode node, string path) =>
        await (await node.SendAsync($"GET /actors/{path}", null, (WebNode.Login, "ann"))).TextAsync();

    /// <summary>The first word of a command says what it does. Each exception repeats the command.</summary>
    private sealed class Teller : MessagingStateMachine<string, int>
    {
        protected override int Apply(string command)
        {
            switch (command.Split(' ')[0])
            {
                case "schedule": Schedule(command, TimeSpan.Zero, $"throw {command}"); break;
                case "send": Send("tellers", command, $"refuse {command}"); break;
                case "refuse": throw new CommandRejectedException(command);
                case "throw": throw new FormatException(command);
                case "break": throw new InvariantViolation(command);
            }

            return 0;
        }
    }

    private sealed class SpanRecorder : BaseProcessor<Activity>
    {
        public ConcurrentQueue<Activity> Ended { get; } = [];

        public override void OnEnd(Activity data) => Ended.Enqueue(data);
    }
}
