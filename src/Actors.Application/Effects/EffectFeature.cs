using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Sharding;
using Actors.Typed;
using Actors.Typed.RoundTrips;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>Lets a handler carry out the effects of a group, keyspace or projection.</summary>
internal class EffectFeature : NodeFeature
{
    /// <summary>The threads beyond one for each call. A call may need several, or keep its thread after its time is over.</summary>
    private const int ExtraThreads = 256;

    /// <summary>At an orderly stop, the calls that run get so long to end. Akka allows a phase 5 s.</summary>
    private static readonly TimeSpan DrainLimit = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ThreadIdleTimeout = TimeSpan.FromSeconds(20);

    private readonly string _name;

    public EffectFeature(Type handler, string name, EffectSettings? settings)
    {
        ArgumentNullException.ThrowIfNull(name);
        _name = name;
        Handler = handler;
        Settings = settings ?? new EffectSettings();
        if (Settings.Flaw is { } flaw)
            throw Wrong(flaw);
    }

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Application, Start)];

    protected Type Handler { get; }

    protected EffectSettings Settings { get; }

    public override void RequireServices(IServiceProvider services, Config hocon)
    {
        var isRegistered = services.GetService<IServiceProviderIsService>()?.IsService(Handler) is true;
        if (!isRegistered && ConstructorCheck.Lack(Handler, services) is { } lack)
            throw Wrong(lack);
    }

    protected ConfigurationException Wrong(string flaw) => new($"the effect handler for '{_name}': {flaw}");

    protected virtual (Type Effect, Type Command, IValueCodec Codec) ContractOf(HostParts parts)
    {
        if (parts.Host.Node is not DiskNode node)
            throw Wrong("a client node holds no effects: add the handler to the nodes with a disk");
        var machine = MachineOf(parts, node, _name) ?? throw Wrong("there is no such group or keyspace: check the name");
        return machine is IEmitsEffects { Contract: ({ } effect, var command, var codec) }
            ? (effect, command, codec)
            : throw Wrong($"{machine.GetType().Name} emits no effects: give its base class the type of the effects as a third one");
    }

    /// <summary>Null when the name has a handler already.</summary>
    protected virtual EffectWorker? StartWorker(HostParts parts, Func<EffectOffer, CancellationToken, Task<byte[]>> handle) =>
        ((DiskNode)parts.Host.Node).AddEffectHandler(_name, Settings, handle, Logging.GetLogger(parts.System, Handler));

    private void Start(HostParts parts)
    {
        var (effect, command, codec) = ContractOf(parts);
        var types = (Type[])[typeof(IEffectHandler<,>).MakeGenericType(effect, command), typeof(IEffectHandler<>).MakeGenericType(effect)];
        if (!Array.Exists(types, Handler.IsAssignableTo))
            throw Wrong($"{Handler.Name} must implement IEffectHandler<{effect.Name}> or IEffectHandler<{effect.Name}, {command.Name}>");

        var services = DependencyResolver.For(parts.System).Resolver.GetService<IServiceProvider>();
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        var threads = new HandlerScheduler(int.CreateSaturating((long)Settings.MaxConcurrency + ExtraThreads), ThreadIdleTimeout);
        var calls = (ICalls)Activator.CreateInstance(typeof(Calls<,>).MakeGenericType(effect, command), Handler, scopes, codec, threads)!;
        var worker = StartWorker(parts, calls.HandleAsync) ?? throw Wrong("it appears twice: keep one");
        parts.Lifecycle.OnStop(NodeStage.Active, $"effects-{_name}", () => worker.StopAsync(DrainLimit));
    }

    private static object? MachineOf(HostParts parts, ClusterNode node, string name)
    {
        if (parts.FeatureGroups.Find(group => group.Name == name) is { } feature)
            return feature.Create();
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
            if (offer.CallerContext.Length > 0)
                CallerContext.Parse(offer.CallerContext).MakeCurrent();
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
