using System.Text.Json.Nodes;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;

namespace Actors.Application.Tests.Durable;

/// <summary>A web request hears "not-applied" only if none of its calls may count.</summary>
[Gate]
public sealed class CausedWriteTests : NotebookTest
{
    [Fact]
    public async Task Each_earlier_write_of_a_web_request_makes_its_failure_unknown()
    {
        (string Calls, string Write)[] cases =
        [
            ("refuse no", "not-applied"),
            ("see a|refuse no", "not-applied"),
            ("see a|unavailable", "not-applied"),
            ("record a|refuse no", "unknown"),
            ("record a|unavailable", "unknown"),
            ("tell|refuse no", "unknown"),
            ("submit|refuse no", "unknown"),
            ("ask bob record a; refuse no", "unknown"),
        ];
        await StartAsync<Notebook>(app => app.AddGroup<Visits>("visits"), web => web.MapGet("/", (string calls) => CallAsync(calls)));
        await RunAsync("record first");
        using var client = App.Web.GetTestClient();

        foreach (var (calls, write) in cases)
        {
            using var answer = await client.GetAsync($"/?calls={Uri.EscapeDataString(calls)}");
            Assert.Equal((calls, write), (calls, (string?)(await answer.Content.ReadFromJsonAsync<JsonObject>())!["write"]));
        }
    }

    [Fact]
    public async Task A_refusal_after_an_ask_may_have_been_applied_also_in_its_receipt()
    {
        await StartAsync();

        for (var attempt = 0; attempt < 2; attempt++)
        {
            var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("ask bob record a; refuse no", token: "order"));
            Assert.Equal((Outcome.Failed, false), (refusal.Outcome, refusal.NotApplied));
        }

        Assert.Equal(["a"], await RunAsync(id: "bob"));
    }

    private async Task CallAsync(string calls)
    {
        foreach (var call in calls.Split('|'))
        {
            if (call is "unavailable")
                throw new OperationFailedException(Outcome.Unavailable, "as from the wait for a projection");
            if (call is "tell")
                Book().Tell(new Script("record told"));
            else if (call is "submit")
                await App.Get<TypedGroup<string, string>>().SubmitAsync("home");
            else
                await RunAsync(call);
        }
    }
}
