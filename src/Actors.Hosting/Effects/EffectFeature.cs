using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Sharding;
using Actors.Typed;
using Actors.Typed.RoundTrips;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>Lets a handler carry out the effects of a group, keyspace or projection.</summary>
internal sealed class EffectFeature : NodeFeature
{
    /// <summary>The threads beyond one for each call. A call may need several, or keep its thread after its time is over.</summary>
    private const int ExtraThreads = 256;

    /// <summary>At an orderly stop, the calls that run get so long to end. Akka allows a phase 5 s.</summary>
    private static readonly TimeSpan DrainLimit = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ThreadIdleTimeout = TimeSpan.FromSeconds(20);

    private readonly Type _handler;
    private readonly string _name;

    public EffectFeature(Type handler, string name, EffectSettings? settings)
    {
        ArgumentNullException.ThrowIfNull(name);
        settings ??= new EffectSettings();
        if (settings.Flaw is { } flaw)
            throw Wrong(name, flaw);
        _handler = handler;
        _name = name;
        Steps = [StartStep.In(NodeStage.Application, system => Start(system, handler, name, settings))];
    }

    public override IEnumerable<StartStep> Steps { get; }

    public override void RequireServices(IServiceProvider services, Config hocon)
    {
        var isRegistered = services.GetService<IServiceProviderIsService>()?.IsService(_handler) is true;
        if (!isRegistered && ConstructorCheck.Lack(_handler, services) is { } lack)
            throw Wrong(_name, lack);
    }

    private static ConfigurationException Wrong(string name, string flaw) => new($"the effect handler for '{name}': {flaw}");

    private void Start(ActorSystem system, Type handler, string name, EffectSettings settings)
    {
        if (IHostedNode.Of(system).Node is not DiskNode node)
            throw Wrong(name, "a client node holds no effects: add the handler to the nodes with a disk");
        var machine = MachineOf(system, node, name) ?? throw Wrong(name, "there is no such group or keyspace: check the name");
        if (machine is not IEmitsEffects { Contract: ({ } effect, var command, var codec) })
            throw Wrong(name, $"{machine.GetType().Name} emits no effects: give its base class the type of the effects as a third one");
        var types = (Type[])[typeof(IEffectHandler<,>).MakeGenericType(effect, command), typeof(IEffectHandler<>).MakeGenericType(effect)];
        if (!Array.Exists(types, handler.IsAssignableTo))
        {
            var wanted = $"IEffectHandler<{effect.Name}> or IEffectHandler<{effect.Name}, {command.Name}>";
            throw Wrong(name, $"{handler.Name} must implement {wanted}");
        }

        var services = DependencyResolver.For(system).Resolver.GetService<IServiceProvider>();
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        RequireServices(services, system.Settings.Config);      // WithEffectHandler has no planner
        var threads = new HandlerScheduler(int.CreateSaturating((long)settings.MaxConcurrency + ExtraThreads), ThreadIdleTimeout);
        var calls = (ICalls)Activator.CreateInstance(typeof(Calls<,>).MakeGenericType(effect, command), handler, scopes, codec, threads)!;
        var worker = node.AddEffectHandler(name, settings, calls.HandleAsync, Logging.GetLogger(system, handler))
            ?? throw Wrong(name, "it appears twice: keep one");
        NodeLifecycle.Of(system).OnStop(NodeStage.Active, $"effects-{name}", () => worker.StopAsync(DrainLimit));
    }

    private static object? MachineOf(ActorSystem system, ClusterNode node, string name)
    {
        if (FeatureGroup.AllOf(system).Find(group => group.Name == name) is { } feature)
            return feature.Create(system);
        if (node.Replication.FindKeyspace(name) is Keyspace { Settings: { } keyspace })
            return keyspace.StateMachine();
        return Name.IsValid(name) ? node.SettingsOf(new GroupId(name))?.StateMachine() : null;
    }

    private interface ICalls
    {
        Task<byte[]> HandleAsync(EffectOffer offer, CancellationToken cancellation);
    }

    private sealed class Calls<TEffect, TCommand>(Type type, IServiceScopeFactory scopes, IValueCodec codec, TaskScheduler threads)
        : ICalls
    {
        // The application's code may block or throw, also in a callback of its token. So none of it runs on the worker's thread.
        public async Task<byte[]> HandleAsync(EffectOffer offer, CancellationToken cancellation)
        {
            var own = new CancellationTokenSource();
            using var link = cancellation.Register(() => _ = own.CancelAsync());
            var call = Task.Factory.StartNew(() => CallAsync(offer, own.Token), cancellation, TaskCreationOptions.DenyChildAttach, threads);
            return await call.Unwrap().ConfigureAwait(false);
        }

        private static async Task DisposeAsync(object? made)
        {
            if (made is IAsyncDisposable disposable)
                await disposable.DisposeAsync().ConfigureAwait(true);
            else
                (made as IDisposable)?.Dispose();
        }

        // Each await returns to the handler's threads, because the disposal of the handler and its services may block too.
        private async Task<byte[]> CallAsync(EffectOffer offer, CancellationToken cancellation)
        {
            PoolCompensation.BeginCall();
            var effect = new Effect<TEffect>(codec.Decode<TEffect>(offer.Value), new Guid(BitConverter.GetBytes(offer.Id)))
            {
                Key = offer.Key,
                ShardKey = offer.ShardKey,
                Attempt = offer.Attempts + 1,
            };
            var scope = scopes.CreateAsyncScope();
            await using var scoped = scope.ConfigureAwait(true);
            var registered = scope.ServiceProvider.GetService(type);
            var handler = registered ?? ActivatorUtilities.CreateInstance(scope.ServiceProvider, type);
            try
            {
                if (handler is IEffectHandler<TEffect, TCommand> answering)
                {
                    var result = await answering.HandleAsync(effect, cancellation).ConfigureAwait(true);
                    return result is null ? [] : Encode(result);
                }

                await ((IEffectHandler<TEffect>)handler).HandleAsync(effect, cancellation).ConfigureAwait(true);
                return [];
            }
            finally
            {
                await DisposeAsync(registered is null ? handler : null).ConfigureAwait(true);
            }
        }

        // A result that this version cannot read loses nothing. It waits among the timers, without a second call.
        private byte[] Encode(TCommand result)
        {
            try
            {
                var bytes = codec.Encode(result);
                var findings = (codec as LosslessJson)?.Check(result, bytes) ?? [];
                var loss = Array.Find(findings, finding => finding.Severity is Severity.Loss);
                return loss is null ? bytes : throw new CommandRejectedException(loss.Text);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw new UnusableResultException($"the result {result!.GetType().Name} cannot be encoded: {e.Message}", e);
            }
        }
    }
}
