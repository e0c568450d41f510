using System.Collections.Frozen;
using System.Runtime.Serialization;
using Actors.Typed;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Hosting.NamedTypes;

/// <summary>Writes a value as JSON, with its declared name as the manifest. A name only chooses among the declared types.</summary>
/// <remarks>Each failure is a <see cref="SerializationException"/>, for which Akka.Remote drops only the message.</remarks>
internal sealed class NamedTypeSerializer : SerializerWithStringManifest
{
    private const int MaxShownName = 100;

    private readonly FrozenDictionary<string, NamedType> _byName;
    private readonly FrozenDictionary<Type, NamedType> _byType;

    public NamedTypeSerializer(ExtendedActorSystem system, IEnumerable<Declaration> declarations) : base(system)
    {
        var byType = new Dictionary<Type, NamedType>();
        foreach (var ofCodec in declarations.GroupBy(declaration => declaration.Codec))
        {
            var writing = ActorRefConverter.AddTo(ofCodec.Key, system: null);
            var reading = ActorRefConverter.AddTo(ofCodec.Key, system);
            foreach (var (name, type, _) in ofCodec)
                byType[type] = (NamedType)Activator.CreateInstance(typeof(NamedType<>).MakeGenericType(type), name, writing, reading)!;
        }

        _byType = byType.ToFrozenDictionary();
        _byName = byType.Values.ToFrozenDictionary(type => type.Name);
    }

    /// <summary>Stored events have this number, so it stays.</summary>
    public override int Identifier => 1650;

    public override string Manifest(object o) => TypeOf(o).Name;

    public override byte[] ToBinary(object obj)
    {
        var type = TypeOf(obj);
        try
        {
            return type.Encode(obj);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new SerializationException($"'{type.Name}' cannot be written: {e.Message}", e);
        }
    }

    public override object FromBinary(byte[] bytes, string? manifest)
    {
        manifest ??= "";
        if (!_byName.TryGetValue(manifest, out var type))
        {
            var shown = manifest[..Math.Min(manifest.Length, MaxShownName)].ReplaceLineEndings(" ");
            throw new SerializationException(
                $"no type has the name '{shown}' on this node: list it with [JsonDerivedType], or upgrade the node");
        }

        try
        {
            return type.Decode(bytes) ?? throw new FormatException("it is null");
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new SerializationException($"the JSON does not fit the type '{manifest}': {e.Message}", e);
        }
    }

    private NamedType TypeOf(object value)
    {
        var type = value.GetType();
        return _byType.GetValueOrDefault(type) ?? throw new SerializationException(
            $"{type} has no declared name: add [JsonDerivedType(typeof({type.Name}), \"a name\")] to the base type in WithNamedTypes");
    }

    private abstract class NamedType(string name)
    {
        public string Name => name;

        public abstract byte[] Encode(object value);

        public abstract object? Decode(byte[] bytes);
    }

    private sealed class NamedType<T>(string name, LosslessJson writing, LosslessJson reading) : NamedType(name)
    {
        public override byte[] Encode(object value) => writing.Encode((T)value);

        public override object? Decode(byte[] bytes) => reading.Decode<T>(bytes);
    }
}
