using System.Text;
using Actors.EntityRuntime;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using CsCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;

namespace Actors.Application.Tests.Durable;

/// <summary>Who has asked, and the services and the cancellation of one handler.</summary>
public sealed class CallerContextTests : NotebookTest
{
    private static readonly CallerContext Eve = CallerContext.Of("user", "eve");

    [Name("books")]
    internal interface IBooks;

    [Theory, Gate]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_context_travels_through_an_ask_a_message_a_timer_an_effect_and_a_return(int groups)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        await StartAsync(AddErrands);
        await RunAsync("who nobody");
        var other = IdInOtherGroup("book-");

        using (Eve.Enter())
            await RunAsync($"who first; ask cy who asked; send {other} soon t emit key who result; as joe send dan who sent");
        await RunAsync("who next");

        await BecomesAsync("ann", "nobody:", "first:eve", "next:");
        await BecomesAsync("cy", "asked:eve");
        await BecomesAsync(other, "result:eve");
        await BecomesAsync("dan", "sent:joe");
        Assert.Equal(Eve, Knobs.EffectContext);
    }

    [Fact, Gate]
    public async Task One_line_fills_the_context_of_a_web_request_and_no_header_does()
    {
        await StartAsync<Notebook>(routes: web =>
        {
            web.UseCallerContext(http => CallerContext.Of("user", http.Request.Query["name"]));
            web.MapGet("/", async () => (await RunAsync("who is"))[^1]);
        });
        using var http = App.Web.GetTestClient();
        http.DefaultRequestHeaders.Add("baggage", "user=mallory");

        Assert.Equal("is:eve", await http.GetStringAsync("/?name=eve"));
        Assert.Equal("is:", await http.GetStringAsync("/"));
    }

    [Fact, Gate]
    public async Task A_thin_client_sends_its_context_and_its_token_answers_no_other_one()
    {
        await using var cluster = new MixedCluster { Service = Knobs };
        await cluster.StartNodeAsync(app => app.AddEntity<Notebook>("books", shards: 1));
        var book = (await cluster.StartThinClientAsync()).Get<Entities<IBooks>>()["ann"];

        using (Eve.Enter())
        {
            await book.Ask(new Script("who is"), "token");
            Assert.Equal(["is:eve"], (await book.Ask(new Script("who is"), "token")).Lines);
        }

        var reuse = await Assert.ThrowsAsync<OperationFailedException>(() => book.Ask(new Script("who is"), "token"));
        Assert.Equal(Outcome.TokenReused, reuse.Outcome);
    }

    [Fact, Gate]
    public async Task Each_handler_has_its_own_scope_which_ends_with_it()
    {
        await StartAsync();

        await RunAsync("service; service");
        await RunAsync("service");

        var services = Knobs.Seen.Cast<MemoryStream>().ToList();
        Assert.Same(services[0], services[1]);
        Assert.NotSame(services[0], services[2]);
        Assert.DoesNotContain(services, service => service.CanRead);
    }

    [Fact]
    public async Task The_cancellation_of_a_handler_ends_with_its_timeout()
    {
        var knobs = new Knobs { HandlerTimeout = TimeSpan.FromMilliseconds(1) };
        var test = new EntityTest<Notes>(new Notebook(knobs, services: null!)) { Context = Eve };

        await Assert.ThrowsAsync<TimeoutException>(() => test.WhenAsync(new Script("token; wait")));

        Assert.True(knobs.Seen.Cast<CancellationToken>().Single().IsCancellationRequested);
        Assert.Equal([new Jotted("is:eve")], (await test.WhenAsync(new Script("who is"))).Events);
    }

    [Fact]
    public void A_context_beyond_its_limit_is_refused_by_the_caller_and_by_the_node()
    {
        var tooLong = new string('x', CallerContext.MaxBytes);

        var refusal = Assert.Throws<OperationFailedException>(() => Eve.With("note", tooLong));

        Assert.Equal(Outcome.TooLarge, refusal.Outcome);
        string[] wrong = [$$"""{"a":"{{tooLong}}"}""", "null", "[]", """{"a":1}""", """{"a":null}""", """{"a":"\ud800"}""", "{"];
        Assert.All(wrong, json => Assert.Throws<MalformedException>(() => CallerContext.Parse(json)));
    }

    [Fact]
    public void An_empty_context_adds_no_byte()
    {
        ReadOnlyMemory<byte> payload = new byte[] { 1, 2, 3 };

        Assert.Equal(payload, PayloadStamp.None.AddTo(payload));
        Assert.Equal(new EntityRequest().Encode(), new EntityRequest { Context = Eve.With("user", null) }.Encode());
        Assert.Equal("writer", PayloadCodec.WriterWith("writer", CallerContext.Empty.Json));
    }

    [Fact]
    public void Any_texts_come_back_from_a_request_an_event_and_a_message() =>
        Gen.Select(Gen.String[1, 20], Gen.String[0, 40], Gen.Long[0, 99], Gen.Byte.Array[1, 20]).Sample((name, text, erasure, payload) =>
        {
            var (validName, valid) = (Valid(name), Valid(text));
            var context = Eve.With(validName, valid);
            var stamp = new PayloadStamp(context.Json, erasure);

            Assert.Equal(valid, EntityRequest.Decode(new EntityRequest { Context = context }.Encode()).Context[validName]);
            Assert.Equal(("writer", context.Json), PayloadCodec.SplitWriter(PayloadCodec.WriterWith("writer", context.Json)));
            Assert.Equal(stamp, PayloadStamp.Split(stamp.AddTo(payload)).Stamp);
            Assert.Equal(payload, PayloadStamp.Split(stamp.AddTo(payload)).Payload.ToArray());

            static string Valid(string text) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text));
        });
}
