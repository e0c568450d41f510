using Actors.EntityRuntime;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Akka.Configuration;

namespace Actors;

/// <summary>Runs the handlers of an entity without a host: given these events, when this request comes, expect this outcome.</summary>
/// <example><code>await new EntityTest&lt;Balance&gt;(new Wallet()).Given(new Changed(5)).WhenAsync(new Pay("bob", 3));</code></example>
public sealed class EntityTest<TState> where TState : notnull
{
    private readonly Entity<TState> _entity;
    private readonly EntityClass _class;
    private readonly MutationCheck _mutations;
    private readonly SharedObjects _shared;
    private readonly ReplayCheck _replays;

    /// <summary>A copy of the object from before its first state. It stands in for the constructor.</summary>
    private readonly DurableEntity _unused;

    /// <summary>Copies of the events, because <c>Apply</c> may keep and change their parts.</summary>
    private readonly List<object> _history = [];

    private readonly ActorsBuilder _declared = new(isNewApplication: true);

    /// <summary>Gives a new entity its id and its initial state.</summary>
    /// <exception cref="ConfigurationException">The class would fail the start of a host.</exception>
    public EntityTest(Entity<TState> entity, string id = "test")
    {
        ArgumentNullException.ThrowIfNull(entity);
        _class = EntityClass.Of(entity.GetType());
        _class.RequireValid();
        _entity = entity;
        _mutations = new MutationCheck(_class.State, _class.Fields, StateJson.Default, new ComparisonBudget());
        entity.Attach(id);
        _unused = new DeepCopy(_class.Fields).OfEntity(entity);
        entity.Reset();
        _shared = new SharedObjects(_class);
        _shared.Add(entity.Value, NewTwin().Value);
        _replays = new ReplayCheck(StateJson.Default, _shared);
        BeginChecks();
    }

    /// <summary>The state after all events so far.</summary>
    public TState State => UnionType.Wrap<TState>(_entity.Value);

    /// <summary>The time that the handlers see. It stands still.</summary>
    public DateTimeOffset WallTime { get; set; } = DateTimeOffset.UtcNow;

    /// <summary>The context that the handlers see.</summary>
    public CallerContext Context { get; set; } = CallerContext.Empty;

    /// <summary>Each handler that uses <c>HandlerServices</c> gets a scope of these.</summary>
    public IServiceProvider? Services { get; set; }

    private Upgrades Upgrades => _declared.Upgrades;

    /// <summary>Upgrades old events and messages, as a host does.</summary>
    /// <param name="declare">Calls <see cref="ActorsBuilder.Upgrade"/>. It may be the method that declares the whole application.</param>
    /// <exception cref="InvalidOperationException">The entity has events already.</exception>
    public EntityTest<TState> WithUpgrades(Action<ActorsBuilder> declare)
    {
        ArgumentNullException.ThrowIfNull(declare);
        if (_history.Count > 0)
            throw new InvalidOperationException($"the earlier events were not upgraded: call {nameof(WithUpgrades)} first");
        declare(_declared);
        return this;
    }

    /// <summary>Applies earlier events.</summary>
    public EntityTest<TState> Given(params object[] events)
    {
        ArgumentNullException.ThrowIfNull(events);
        foreach (var change in events.Select(each => UnionType.UnwrapRequired(each, nameof(events))))
        {
            var copy = CopyOf(change);
            _entity.Replay(Upgrades.ToNewest(change));
            _history.Add(copy);
            AddToChecks(copy);
        }

        _shared.RequireUnchanged();
        return this;
    }

    /// <summary>Handles a request, a message or a timer's message. It throws what the handler throws, and then keeps its state.</summary>
    /// <exception cref="InvalidOperationException">A replay of all events gives another state.</exception>
    /// <exception cref="ConfigurationException">The entity has changed an object that all entities of its class share.</exception>
    public async Task<EntityOutcome> WhenAsync(object request)
    {
        request = UnionType.UnwrapRequired(request);
        _mutations.Forget();        // the test may have changed the state since the last request
        List<object> events = [];
        var outcome = new EntityOutcome(change => events.Add(CopyOf(change)), onErase: events.Clear);
        try
        {
            var turn = new EntityTurn(_entity, outcome, Upgrades)
            {
                WallTime = WallTime,
                Context = Context,
                Services = Services,
                Mutations = _mutations,
            };
            outcome.Reply = await turn.RunAsync(_class.Accept(request, Upgrades)).ConfigureAwait(false);
            _shared.RequireUnchanged();
            events.ForEach(AddToChecks);
            if (events.Count > 0 && !outcome.IsErased && _replays.TakeTurn())
                _replays.RequireSameState(_entity, new DeepCopy(_class.Fields).OfEntity(_unused));
        }
        catch (Exception)
        {
            _shared.RequireUnchanged();
            Replay();
            throw;
        }

        if (outcome.IsErased)
            _history.Clear();
        _history.AddRange(events);
        if (outcome.IsErased)
            Replay();       // as in a host, the fields that Apply changes begin again too
        return outcome;
    }

    /// <summary>Returns a message to the entity, as if its target had refused it.</summary>
    /// <param name="target">The name that the target has in <c>AddEntity</c>.</param>
    /// <param name="message">One of <see cref="EntityOutcome.Messages"/>.</param>
    /// <param name="reason">The target's reason.</param>
    public Task<EntityOutcome> WhenReturnedAsync(string target, SentMessage message, string reason)
    {
        ArgumentNullException.ThrowIfNull(message);
        return WhenAsync(new ReturnedMessage(target, message.Id, reason, ReadAs));

        object ReadAs(Type type) => Upgrades.ToReadable(message.Message, UnionType.CasesOf(type));
    }

    private object CopyOf(object change) => new DeepCopy(_class.Fields).Of(change);

    private DurableEntity NewTwin()
    {
        var twin = new DeepCopy(_class.Fields).OfEntity(_unused);
        twin.Reset();
        return twin;
    }

    private void BeginChecks()
    {
        _replays.Begin(fresh => fresh.Reset());
        _history.ForEach(AddToChecks);
    }

    private void AddToChecks(object change) => _replays.Add(() => [Upgrades.ToNewest(CopyOf(change))]);

    // The other fields stay as they are, because the test may have set them.
    private void Replay()
    {
        if (_entity.FieldChangedByApply is null)
        {
            _entity.Value = NewTwin().Value;
        }
        else
        {
            new DeepCopy(_class.Fields).Assign(_unused, _entity);
            _entity.Reset();
        }

        _history.ForEach(change => _entity.Replay(Upgrades.ToNewest(CopyOf(change))));
        BeginChecks();
    }
}
