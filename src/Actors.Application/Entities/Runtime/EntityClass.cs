using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Actors.Hosting.NamedTypes;
using Actors.Indexes;
using Actors.Typed;
using Actors.Typed.RoundTrips;
using Akka.Configuration;

namespace Actors.EntityRuntime;

internal delegate ValueTask<object?> EntityHandler(DurableEntity entity, object message);

/// <summary>What reflection tells of a class that derives from <see cref="Entity{TState}"/>.</summary>
internal sealed class EntityClass
{
    private static readonly ConcurrentDictionary<Type, EntityClass> All = [];

    private static readonly Dictionary<Type, string> Callers = new()
    {
        [typeof(IHandles<,>)] = nameof(AnswerAsync),
        [typeof(IHandles<>)] = nameof(HandleAsync),
        [typeof(IHandlesAsync<,>)] = nameof(AwaitAnswerAsync),
        [typeof(IHandlesAsync<>)] = nameof(AwaitHandlerAsync),
    };

    private readonly Type[] _contracts;
    private readonly ConcurrentDictionary<Type, EntityHandler?> _handlers = new() { [typeof(ReturnedMessage)] = ReturnAsync };
    private readonly ConcurrentDictionary<Type, bool> _transactional = [];

    private EntityClass(Type type)
    {
        Type = type;
        IdType = IdTypes.Of(type);
        State = new StateType(ArgumentsOf(typeof(Entity<>))![0]);
        _contracts = Array.FindAll(type.GetInterfaces(), contract => Callers.ContainsKey(DefinitionOf(contract)));
        Messages = [.. _contracts.Select(MessageOf).SelectMany(UnionType.CasesOf)];
        HasTransactions = Array.Exists(_contracts, IsMarked);
    }

    public Type Type { get; }

    public Type? IdType { get; }

    public StateType State { get; }

    public DataFields Fields => field ??= new DataFields(Type, State.Type);

    /// <summary>Null for a class that emits none.</summary>
    public Type? EffectType => ArgumentsOf(typeof(Entity<,>))?[1] ?? ArgumentsOf(typeof(Entity<,>.WithEvents<>))?[1];

    /// <summary>Null for a class that does not declare it.</summary>
    public Type? EventType => ArgumentsOf(typeof(Entity<>.WithEvents<>))?[1];

    public string? PersistenceIdFormat => Type.GetCustomAttribute<PersistenceIdAttribute>()?.Format;

    /// <summary>The types that its handlers take, with the cases in place of each union.</summary>
    public Type[] Messages { get; }

    public bool HasTransactions { get; }

    public DeclaredIndex[] Indexes => field ??= DeclaredIndex.Of(Type);

    private string[] KnownFlaws => field ??= [.. Flaws()];

    public static EntityClass Of(Type type) => All.GetOrAdd(type, static type => new EntityClass(type));

    /// <summary>Null for an ordinary actor.</summary>
    public static EntityClass? Find(Type type) => type.IsSubclassOf(typeof(DurableEntity)) ? Of(type) : null;

    /// <exception cref="InvalidOperationException">The class has no such handler.</exception>
    public EntityHandler HandlerOf(object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return _handlers.GetOrAdd(message.GetType(), static (type, self) => self.FindHandler(type), this)
            ?? throw new InvalidOperationException(
                $"{Type.Name} has no handler for {message.GetType().Name}: implement IHandles for it, or add an Upgrade");
    }

    /// <summary>True when its handler has a <see cref="TransactionalAttribute"/>.</summary>
    public bool IsTransactional(object message) => HasTransactions
        && _transactional.GetOrAdd(
            message.GetType(), static (type, self) => self.FindContract(type) is { } its && self.IsMarked(its), this);

    /// <summary>The message as its handler gets it. The handler of an old type itself wins over the upgrade.</summary>
    /// <exception cref="InvalidOperationException">The class has no such handler, or an upgrade has failed.</exception>
    public object Accept(object message, Upgrades upgrades)
    {
        ArgumentNullException.ThrowIfNull(message);
        var upgraded = upgrades.ToReadable(message, Messages);
        _ = HandlerOf(upgraded);
        return upgraded;
    }

    /// <summary>For a sender. It sends the message as it is, because the node of an earlier release may get it.</summary>
    /// <inheritdoc cref="Accept" path="/exception"/>
    public void RequireHandlerFor(object message, Upgrades upgrades) => Accept(message, upgrades);

    /// <exception cref="ConfigurationException">One line with all mistakes of the class.</exception>
    public void RequireValid()
    {
        if (KnownFlaws is [_, ..] flaws)
            throw new ConfigurationException($"{Type.Name}: {string.Join("; ", flaws)}");
    }

    /// <summary>A hash of all code that turns the events into a state.</summary>
    /// <param name="more">Further code that it covers.</param>
    public long FingerprintWith(Upgrades upgrades, IEnumerable<MethodBase>? more = null)
    {
        var walk = new CodeWalk(Type, State.Type);
        var events = EventType ?? typeof(object);
        var upgrading = upgrades.CodeFor(type => UnionType.Holds(events, type));
        return CodeFingerprint.Of(walk, [.. ReplayedMethods(walk), .. upgrading, .. more ?? []]);
    }

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static Type MessageOf(Type contract) => contract.GenericTypeArguments[0];

    private static bool Takes(Type contract, Type message) =>
        MessageOf(contract) == message || UnionType.CasesOf(MessageOf(contract)).Contains(message);

    private static ValueTask<object?> AnswerAsync<TRequest, TReply>(DurableEntity entity, object request)
        where TRequest : IRequest<TReply> => new(((IHandles<TRequest, TReply>)entity).Handle(UnionType.Wrap<TRequest>(request)));

    private static async ValueTask<object?> AwaitAnswerAsync<TRequest, TReply>(DurableEntity entity, object request)
        where TRequest : IRequest<TReply> =>
        await ((IHandlesAsync<TRequest, TReply>)entity).HandleAsync(UnionType.Wrap<TRequest>(request)).ConfigureAwait(false);

    private static ValueTask<object?> HandleAsync<TMessage>(DurableEntity entity, object message)
    {
        ((IHandles<TMessage>)entity).Handle(UnionType.Wrap<TMessage>(message));
        return default;
    }

    private static async ValueTask<object?> AwaitHandlerAsync<TMessage>(DurableEntity entity, object message)
    {
        await ((IHandlesAsync<TMessage>)entity).HandleAsync(UnionType.Wrap<TMessage>(message)).ConfigureAwait(false);
        return null;
    }

    private static ValueTask<object?> ReturnAsync(DurableEntity entity, object message)
    {
        entity.Return((ReturnedMessage)message);
        return default;
    }

    private Type[]? ArgumentsOf(Type baseClass) =>
        StateFields.WithBases(Type).FirstOrDefault(each => DefinitionOf(each) == baseClass)?.GenericTypeArguments;

    private MethodInfo MethodOf(Type contract) => Type.GetInterfaceMap(contract).TargetMethods[0];

    private bool IsMarked(Type contract) => Attribute.IsDefined(MethodOf(contract), typeof(TransactionalAttribute), inherit: true);

    // The handler of the nearest base type wins.
    private Type? FindContract(Type message) => StateFields.WithBases(message).Concat(message.GetInterfaces())
        .SelectMany(type => _contracts.Where(each => Takes(each, type))).FirstOrDefault();

    private EntityHandler? FindHandler(Type message)
    {
        if (FindContract(message) is not { } contract)
            return null;
        var caller = typeof(EntityClass).GetMethod(Callers[DefinitionOf(contract)], BindingFlags.Static | BindingFlags.NonPublic)!;
        return caller.MakeGenericMethod(contract.GenericTypeArguments).CreateDelegate<EntityHandler>();
    }

    // The default of Initial calls the constructor of the state.
    private IEnumerable<MethodBase> ReplayedMethods(CodeWalk walk)
    {
        const string Initial = "get_Initial";
        var usesDefault = walk.Overrides(Initial).All(own => walk.Read(own).Instructions.Exists(each => each.Callee?.Name is Initial));
        return walk.Overrides("Apply", Initial).Concat(usesDefault && State.Constructor is { } constructor ? [constructor] : []);
    }

    private IEnumerable<string> Flaws()
    {
        const string Cure = "so a replay would differ: do that in the handler, and record the result";
        var walk = new CodeWalk(Type, State.Type);
        var own = StateFields.WithBases(Type).Where(each => each.Assembly != typeof(DurableEntity).Assembly).ToList();
        if (!State.CanCreate && !own.Exists(each => each.GetProperty("Initial", StateFields.Own) is not null))
            yield return $"{State.Type.Name} has no constructor without arguments: override Initial";
        if (PersistenceIdFormat is { } format && format.Split(PersistenceIdAttribute.Placeholder).Length != 2)
            yield return $"[PersistenceId] needs {PersistenceIdAttribute.Placeholder} once";
        if (UnionPatterns.WhyNeverMatched(walk) is { } pattern)
            yield return pattern;
        List<MethodBase> replayed = [.. ReplayedMethods(walk)];
        var ofReplays = DeterminismCheck.FlawsOf(walk, replayed, Cure).Concat(HandlerFields.FlawsOf(walk, replayed));
        foreach (var flaw in ofReplays.Concat(new UnawaitedWork(walk).Flaws()).Concat(DeclaredIndex.FlawsOf(Indexes, walk, State.Type)))
            yield return flaw;
        foreach (var flaw in new UnawaitedWork(walk).FlawsOfTransactions(_contracts.Where(IsMarked).Select(MethodOf)))
            yield return flaw;
        foreach (var twice in Messages.CountBy(message => message).Where(message => message.Value > 1))
            yield return $"{twice.Key.Name} has two handlers: keep one";
        var withoutReply = _contracts.Where(contract => contract.GenericTypeArguments.Length == 1).Select(MessageOf);
        foreach (var message in withoutReply.SelectMany(each => UnionType.CasesOf(each).Union([each])))
        {
            if (Array.Find(message.GetInterfaces(), each => DefinitionOf(each) == typeof(IRequest<>)) is { } request)
                yield return $"{message.Name} needs a reply: implement IHandles<{message.Name}, {MessageOf(request).Name}>";
        }

        foreach (var method in own.SelectMany(each => each.GetMethods(StateFields.Own)).Where(each => !CodeWalk.IsGenerated(each)))
        {
            if (method.ReturnType == typeof(void) && method.IsDefined(typeof(AsyncStateMachineAttribute)))
                yield return $"{method.Name} is async void, so nobody waits for it: return a Task, and implement IHandlesAsync";
            var looksLikeHandler = method is { Name: "Handle" or "HandleAsync", IsPublic: true };
            if (looksLikeHandler && method.GetParameters() is [{ ParameterType: var message }] && FindHandler(message) is null)
                yield return $"{method.Name}({message.Name}) is never called: implement IHandles for it";
            var hasMark = method.IsDefined(typeof(TransactionalAttribute), inherit: false);
            if (hasMark && !Array.Exists(_contracts, each => IsHandler(each, method)))
                yield return $"{method.Name} is no handler, so its [Transactional] does nothing: mark the HandleAsync that calls it";
        }

        bool IsHandler(Type contract, MethodInfo method) =>
            MethodOf(contract).GetBaseDefinition().HasSameMetadataDefinitionAs(method.GetBaseDefinition());
    }
}
