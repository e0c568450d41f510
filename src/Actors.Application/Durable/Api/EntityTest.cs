using Actors.Durable;
using Actors.Typed;
using Akka.Configuration;

namespace Actors;

/// <summary>Runs the handlers of an entity without a host: given these events, when this request comes, expect this outcome.</summary>
/// <example><code>await new EntityTest&lt;Balance&gt;(new Wallet()).Given(new Changed(5)).WhenAsync(new Pay("bob", 3));</code></example>
public sealed class EntityTest<TState> where TState : notnull
{
    private readonly Entity<TState> _entity;
    private readonly List<object> _history = [];
    private readonly MutationCheck _mutations = new(state => JsonCodec.Default.Encode(state));

    /// <summary>Gives a new entity its id and its initial state.</summary>
    /// <exception cref="ConfigurationException">The class would fail the start of a host.</exception>
    public EntityTest(Entity<TState> entity, string id = "test")
    {
        ArgumentNullException.ThrowIfNull(entity);
        EntityClass.Of(entity.GetType()).RequireValid();
        _entity = entity;
        entity.SetId(id);
        entity.Reset();
    }

    /// <summary>The state after all events so far.</summary>
    public TState State => (TState)_entity.Value;

    /// <summary>The time that the handlers see. It stands still.</summary>
    public DateTimeOffset WallTime { get; set; } = DateTimeOffset.UtcNow;

    /// <summary>Applies earlier events.</summary>
    public EntityTest<TState> Given(params object[] events)
    {
        _history.AddRange(events);
        Array.ForEach(events, _entity.Replay);
        return this;
    }

    /// <summary>Handles a request, a message or a timer's message. It throws what the handler throws, and then keeps its state.</summary>
    public async Task<EntityOutcome> WhenAsync(object request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var outcome = new EntityOutcome();
        try
        {
            var turn = new EntityTurn(_entity, outcome) { WallTime = WallTime, Mutations = _mutations };
            outcome.Reply = await turn.RunAsync(request).ConfigureAwait(false);
        }
        catch (Exception)
        {
            _entity.Reset();
            _history.ForEach(_entity.Replay);
            throw;
        }

        _history.AddRange(outcome.Events);
        return outcome;
    }

    /// <summary>Returns a message to the entity, as if its target had refused it.</summary>
    /// <param name="target">The name that the target has in <c>AddEntity</c>.</param>
    /// <param name="message">One of <see cref="EntityOutcome.Messages"/>.</param>
    /// <param name="reason">The target's reason.</param>
    public Task<EntityOutcome> WhenReturnedAsync(string target, SentMessage message, string reason)
    {
        ArgumentNullException.ThrowIfNull(message);
        return WhenAsync(new ReturnedMessage(target, message.Id, reason, message.Message));
    }
}
