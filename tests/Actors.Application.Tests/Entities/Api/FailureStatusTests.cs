using System.Text.Json.Nodes;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.TestKit;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.TestHost;

namespace Actors.Application.Tests;

/// <summary>The HTTP answer to a failed call says whether the call may have counted.</summary>
[Gate]
public sealed class FailureStatusTests
{
    private static readonly (string Path, string Answer)[] Answers =
    [
        ("/probe?id=ann&kind=throw", "500 unknown"),
        ("/probe?id=ann&kind=exception of the application", "500 unknown"),
        ("/probe?id=ann&kind=refusal of a group", "503 unknown"),
        ("/probe?id=ann&kind=full memory", "503 not-applied, Retry-After"),
        ("/probe?id=&kind=text", "400 not-applied"),
        ("/probe?id=HandOffStopper&kind=text", "400 not-applied"),
        ($"/probe?id={new string('x', 513)}&kind=text", "400 not-applied"),
        ("/silent", "503 unknown"),
        ("/full-at-the-second-attempt", "503 unknown"),
        ($"/group/{Outcome.Unknown}", "503 unknown"),
        ($"/group/{Outcome.Unavailable}", "503 not-applied, Retry-After"),
        ($"/group/{Outcome.Failed}", "422 not-applied"),
        ($"/group/{Outcome.TokenReused}", "422 unknown"),
    ];

    [Theory]
    [InlineData("Production")]
    [InlineData("Development")]
    public async Task Only_a_call_that_was_not_applied_gets_Retry_After_and_only_a_developer_gets_the_text(string environment)
    {
        await using var app = await StartAsync(environment);
        using var client = app.Web.GetTestClient();

        foreach (var (path, expected) in Answers)
        {
            using var answer = await client.GetAsync(path);
            var problem = (await answer.Content.ReadFromJsonAsync<JsonObject>())!;
            var retry = answer.Headers.RetryAfter is null ? "" : ", Retry-After";
            Assert.Equal((path, expected), (path, $"{(int)answer.StatusCode} {problem["write"]}{retry}"));
            Assert.Equal(environment is "Development", problem.ContainsKey("detail"));
        }

        foreach (var status in (int[])[400, 408, 413])
            Assert.Equal(status, (int)(await client.GetAsync($"/server/{status}")).StatusCode);
    }

    private static async Task<DiaryApp> StartAsync(string environment)
    {
        var app = new DiaryApp(environment, [], builder => builder
            .AddActors("diary", all => DiaryApp.Declare(all.AddEntity<Probe>("probes").AddEntity<Hesitant>("hesitant")))
            .Services.AddTestNode());
        app.Web.MapGet("/probe", (string id, string kind, Entities<Probe> probes) => probes[id].Ask(new Try(kind)));
        app.Web.MapGet("/silent", (Entities<Diary> diaries) => diaries["ann"].Ask(new Knock(), TimeSpan.FromMilliseconds(1)));
        app.Web.MapGet("/full-at-the-second-attempt", (Entities<Hesitant> entities) => entities["ann"].AskRepeating(new Knock()));
        app.Web.MapGet("/group/{outcome}", string (Outcome outcome) => throw new OperationFailedException(outcome, "a reason"));
        app.Web.MapGet("/server/{status}", string (int status) => throw new BadHttpRequestException("refused", status));
        await app.StartAsync();
        return app;
    }

    private sealed class Hesitant : UntypedActor
    {
        private int _attempts;

        protected override void OnReceive(object message)
        {
            if (++_attempts > 1)
                Sender.Tell(new Status.Failure(new RequestMemoryFullException("full")));
        }
    }
}
