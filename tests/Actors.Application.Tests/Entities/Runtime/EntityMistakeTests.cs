using Akka.Configuration;

namespace Actors.Application.Tests.Durable;

/// <summary>Mistakes in the class of an entity show at the start, or at the call.</summary>
[Gate]
public sealed class EntityMistakeTests : NotebookTest
{
    [Fact]
    public async Task One_start_names_all_mistakes_of_a_class()
    {
        var line = await RefusalAsync(app => app.AddEntity<Sloppy>("sloppy"));

        Assert.All(
            ["override Initial", "needs {id} once", "IHandles<Script, Notes>", "async void", "Handle(Jotted) is never called"],
            mistake => Assert.Contains(mistake, line));
    }

    [Fact]
    public async Task A_state_without_a_name_fails_the_start() =>
        Assert.Contains("Unnamed has no declared name", await RefusalAsync(app => app.AddEntity<Nameless>("nameless")));

    [Fact]
    public async Task Two_classes_with_the_same_persistence_ids_fail_the_start() =>
        Assert.Contains("have the persistence id book-{id}", await RefusalAsync(app => app.AddEntity<NewerNotebook>("newer")));

    [Fact]
    public async Task Another_journal_plugin_fails_the_start_with_what_it_lacks()
    {
        Hocon = "akka.persistence.journal.plugin = akka.persistence.journal.inmem";

        Assert.Contains("needs receipts, messages and timers", await RefusalAsync(_ => { }));
    }

    [Fact]
    public async Task A_request_without_a_handler_fails_at_the_call()
    {
        await StartAsync();

        Assert.Contains("Where", (await Assert.ThrowsAsync<InvalidOperationException>(() => Book().Ask(new Where()))).Message);
        Assert.Throws<InvalidOperationException>(() => Book().Tell(new Where()));
    }

    [Fact]
    public async Task Ids_may_be_guids_or_integers_and_never_share_events_with_another_type()
    {
        await StartAsync(app => app.AddEntity<ByNumber>("numbers").AddEntity<ByGuid>("guids"));
        var numbers = App.Get<Entities<ByNumber>>();
        var guid = Guid.NewGuid();
        await RunAsync("record a", "page-8");

        Assert.Equal("7", await numbers["007"].Ask(new Where()));
        Assert.Equal($"{guid}", await App.Get<Entities<ByGuid>>()[guid].Ask(new Where()));
        Assert.Throws<ArgumentException>(() => numbers["seven"]);
        var clash = await Assert.ThrowsAsync<EntityFailedException>(() => numbers[8].Ask(new Where()));
        Assert.Contains("belongs to the entity 'books'", clash.Message);
    }

    private async Task<string> RefusalAsync(Action<ActorsBuilder> more) =>
        (await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(more))).Message;

    private abstract class Constant<TState> : Entity<TState> where TState : notnull
    {
        protected override TState Apply(TState state, object change) => state;
    }

    [PersistenceId("sloppy")]
    private sealed class Sloppy : Constant<Notes>, IHandles<Script>
    {
        public async void Handle(Script message) => await Task.Yield();

        public void Handle(Jotted message) => Record(message);
    }

    private sealed class Nameless : Constant<Unnamed>
    {
        protected override Unnamed Initial => new("");
    }

    [PersistenceId("book-page-{id}")]
    private sealed class ByNumber(int id) : Constant<long>, IHandles<Where, string>
    {
        public string Handle(Where request) => id == 7 ? Id : "";
    }

    private sealed class ByGuid(Guid id) : Constant<long>, IHandles<Where, string>
    {
        public string Handle(Where request) => $"{id}";
    }
}
