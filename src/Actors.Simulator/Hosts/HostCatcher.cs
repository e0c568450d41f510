using System.Diagnostics;

namespace Actors.Simulator;

/// <summary>Tells a call of <c>Main</c> of the hosts that it builds, by the events that <c>WebApplicationFactory</c> uses too.</summary>
internal sealed class HostCatcher : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private static readonly AsyncLocal<Action<object?>?> Receiver = new();

    static HostCatcher() => DiagnosticListener.AllListeners.Subscribe(new HostCatcher());

    /// <param name="receiver">Gets each builder before its build, and then its host.</param>
    public static void Begin(Action<object?> receiver) => Receiver.Value = receiver;

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name is "Microsoft.Extensions.Hosting" && Receiver.Value is not null)
            value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value) => Receiver.Value?.Invoke(value.Value);

    public void OnError(Exception error)
    {
    }

    public void OnCompleted()
    {
    }
}
