using System.Collections.Frozen;
using System.Runtime.Serialization;
using System.Text;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.RoundTrips;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Hosting.NamedTypes;

/// <summary>Writes a value as JSON, with its declared name as the manifest. A name only chooses among the declared types.</summary>
/// <remarks>Each failure is a <see cref="SerializationException"/>, for which Akka.Remote drops only the message.</remarks>
internal sealed class NamedTypeSerializer : SerializerWithStringManifest
{
    /// <summary>Stored events have this number, so it stays.</summary>
    public const int Id = 1650;

    private const int MaxShownName = 100;

    private readonly FrozenDictionary<string, NamedType> _byName;
    private readonly FrozenDictionary<Type, NamedType> _byType;
    private readonly FindingLog _log;
    private readonly PartialReads _partialReads;

    public NamedTypeSerializer(ExtendedActorSystem system, Declarations declared) : base(system)
    {
        _log = declared.Log;
        _partialReads = declared.PartialReads;
        var byType = new Dictionary<Type, NamedType>();
        foreach (var ofCall in declared.Types.GroupBy(declaration => declaration.Options))
        {
            var writing = NamedJson.Create(ofCall.Key, this);
            var reading = NamedJson.Create(ofCall.Key, this, system);
            var canonical = new CanonicalJson(writing);
            foreach (var declaration in ofCall)
            {
                var type = typeof(NamedType<>).MakeGenericType(declaration.Type);
                byType[declaration.Type] = (NamedType)Activator.CreateInstance(type, declaration, writing, reading, canonical)!;
            }
        }

        _byType = byType.ToFrozenDictionary();
        _byName = byType.Values.ToFrozenDictionary(type => type.Name);
    }

    public override int Identifier => Id;

    public override string Manifest(object o) =>
        _byType.GetValueOrDefault(o.GetType())?.Name ?? throw new SerializationException(Unlisted(o.GetType()).Text);

    public override byte[] ToBinary(object obj)
    {
        try
        {
            return Write(obj).Json;
        }
        catch (RefusedValueException e)
        {
            throw new SerializationException($"'{Manifest(obj)}' cannot be written: {e.Message}");
        }
    }

    /// <summary>Writes and checks a value, and logs the findings that it does not refuse.</summary>
    public (string Name, byte[] Json) Write(object value)
    {
        if (!_byType.TryGetValue(value.GetType(), out var type))
            throw new RefusedValueException([Unlisted(value.GetType())]);
        var json = type.Encode(value, out var findings);
        if (findings.Length == 0)
            return (type.Name, json);
        var refused = Array.FindAll(findings, type.Refuses);
        _log.Warn(system, findings.Except(refused));
        return refused.Length == 0 ? (type.Name, json) : throw new RefusedValueException(refused);
    }

    /// <summary>The declared name and the <see cref="CanonicalJson"/>. Null without a name, or when JSON would lose data.</summary>
    public byte[]? CanonicalFormOf(object value)
    {
        if (!_byType.TryGetValue(value.GetType(), out var type))
            return null;

        // With ReadOnly, another serializer writes the value, so nothing has checked its JSON.
        var isChecked = system.Serialization.FindSerializerFor(value) == this;
        if (!isChecked && !type.IsLossless(value))
            return null;
        return [.. Encoding.UTF8.GetBytes(type.Name), 0, .. type.EncodeCanonical(value)];
    }

    /// <inheritdoc cref="ValueTrial.Try"/>
    public void Try(object value)
    {
        try
        {
            Write(value);
        }
        catch (RefusedValueException e)
        {
            _log.Warn(system, e.Findings, "without ReadOnly, a value would be refused: ");
        }
    }

    public override object FromBinary(byte[] bytes, string? manifest)
    {
        manifest ??= "";
        if (!_byName.TryGetValue(manifest, out var type))
        {
            var shown = manifest[..Math.Min(manifest.Length, MaxShownName)].ReplaceLineEndings(" ");
            throw new SerializationException(
                $"no type has the name '{shown}' on this node: declare the name, or upgrade the node");
        }

        try
        {
            var value = type.Decode(bytes) ?? throw new FormatException("it is null");
            _partialReads.Note(value, bytes);
            return value;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new SerializationException($"the JSON does not fit the type '{manifest}': {e.Message}", e);
        }
    }

    private static Finding Unlisted(Type type) => new(Severity.Loss, type, UnionType.Is(type)
        ? StoredOnlyJson.Unnamed(type)
        : $"{type} has no declared name: give it [Name(\"a-name\")]");

    private sealed class RefusedValueException(Finding[] findings) : Exception(FindingLog.LineOf(findings))
    {
        public Finding[] Findings => findings;
    }

    private abstract class NamedType(Declaration declaration)
    {
        private bool? _isPlain;

        public string Name => declaration.Name;

        protected bool IsPlain => _isPlain ??= declaration.Options.Codec == JsonCodec.Default && PlainTypes.IsPlain(declaration.Type);

        public bool Refuses(Finding finding) => declaration.Options.Refuses(finding);

        public bool IsLossless(object value)
        {
            try
            {
                Encode(value, out var findings);
                return findings is [];
            }
            catch (RefusedValueException)
            {
                return false;
            }
        }

        public abstract byte[] Encode(object value, out Finding[] findings);

        public abstract byte[] EncodeCanonical(object value);

        public abstract object? Decode(byte[] bytes);
    }

    private sealed class NamedType<T>(Declaration declaration, LosslessJson writing, LosslessJson reading, CanonicalJson canonical)
        : NamedType(declaration)
    {
        public override byte[] Encode(object value, out Finding[] findings)
        {
            try
            {
                var json = writing.EncodeUnchecked((T)value);
                var needsReadBack = !StoredOnlyJson.IsMessage || !IsPlain || PlainTypes.MayHaveBrokenText(json);
                findings = needsReadBack ? writing.Check((T)value, json) : [];
                return json;
            }
            catch (CommandRejectedException e)
            {
                throw new RefusedValueException([new Finding(Severity.Loss, typeof(T), e.Message)]);
            }
            catch (Exception e) when (e is not (RefusedValueException or EncodingLimitException or OutOfMemoryException))
            {
                throw new RefusedValueException([FailingPart.OfWrite(value, writing.Shapes.Of(typeof(T)), e)]);
            }
        }

        public override byte[] EncodeCanonical(object value) => canonical.Encode((T)value);

        public override object? Decode(byte[] bytes) => reading.Decode<T>(bytes);
    }
}
