using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Newtonsoft.Json;

namespace Actors.Hosting.NamedTypes;

/// <summary>For <see cref="NamedTypeOptions.ReadOnly"/>: tries the new form on each value that the old serializer has written.</summary>
/// <remarks>A serializer binding would change the serializer that Akka chooses. So the writers of the old form call this class.</remarks>
internal sealed class ValueTrial
{
    /// <summary>The hash code of the last object that Akka's JSON serializer has passed on. The journal need not try it again.</summary>
    [ThreadStatic]
    private static int LastObserved;

    private readonly List<Type> _baseTypes = [];

    /// <summary>Null until the actor system has created its serializers.</summary>
    public NamedTypeSerializer? Serializer { get; set; }

    public bool IsInUse => _baseTypes.Count > 0;

    public void Add(Type baseType) => _baseTypes.Add(baseType);

    /// <summary>Logs what the new form would refuse or lose. It never throws.</summary>
    public void Try(object value)
    {
        if (Covers(value.GetType()) && RuntimeHelpers.GetHashCode(value) != LastObserved)
            Serializer?.Try(value);
    }

    /// <summary>Lets Akka's JSON serializer pass its values on: messages, and the events and snapshots of any plugin.</summary>
    public void Observe(JsonSerializerSettings settings)
    {
        if (IsInUse)
            settings.Converters.Insert(0, new Observer(this, settings));
    }

    private bool Covers(Type type) => _baseTypes.Exists(type.IsAssignableTo);

    private void OnSerialized(object value, StreamingContext context)
    {
        Serializer?.Try(value);
        LastObserved = RuntimeHelpers.GetHashCode(value);
    }

    /// <summary>Converts nothing. Akka replaces the resolver after the setup, and a converter is the only hook that runs later.</summary>
    private sealed class Observer(ValueTrial trial, JsonSerializerSettings settings) : JsonConverter
    {
        private readonly ConcurrentDictionary<Type, bool> _seen = [];

        public override bool CanConvert(Type objectType)
        {
            if (_seen.ContainsKey(objectType))
                return false;
            lock (_seen)
            {
                if (!_seen.ContainsKey(objectType) && trial.Covers(objectType))
                    settings.ContractResolver!.ResolveContract(objectType).OnSerializedCallbacks.Add(trial.OnSerialized);
                _seen[objectType] = true;
            }

            return false;
        }

        public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) => throw new NotSupportedException();

        public override object ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) =>
            throw new NotSupportedException();
    }
}
