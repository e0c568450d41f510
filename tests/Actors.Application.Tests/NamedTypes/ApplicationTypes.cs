using System.ComponentModel;
using System.Globalization;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Typed;
using Fallback = Newtonsoft.Json;

namespace Actors.Application.Tests.NamedTypes;

/// <summary>Types as applications write them. The text of each one shows all its state. "Cured" follows the advice of a refusal.</summary>
internal static class ApplicationTypes
{
    [Fallback.JsonConverter(typeof(Fallback.Converters.StringEnumConverter))]
    public enum Size { Small, Large }

    public interface IPet;

    public sealed record Holder<T>(T Value);

    public sealed record Line(string Item, int Count);

    public readonly record struct Money(decimal Amount, string Currency);

    public sealed record Dog(string Name) : IPet;

    public record Verdict;

    public sealed record Approved : Verdict;

    public sealed record Declined(string Reason) : Verdict;

    [JsonDerivedType(typeof(CuredApproved), "approved"), JsonDerivedType(typeof(CuredDeclined), "declined")]
    public record CuredVerdict;

    public sealed record CuredApproved : CuredVerdict;

    public sealed record CuredDeclined(string Reason) : CuredVerdict;

    public sealed record ForgottenVerdict : CuredVerdict;

    public sealed record Choice(string Item, int[] Options)
    {
        public override string ToString() => $"{Item} {string.Join(',', Options)}";
    }

    public sealed record Login(string User, [property: Fallback.JsonIgnore] string? Password);

    public sealed record Payer(string User, [property: IgnoreDataMember] string? Card);

    public sealed record CuredLogin(string User, [property: Fallback.JsonIgnore, IgnoreDataMember, JsonIgnore] string? Password)
    {
        public override string ToString() => User;
    }

    public sealed record Rated(string User, [property: Fallback.JsonProperty, JsonIgnore] int Rank);

    public sealed record Parsed(string Text)
    {
        public int Number => int.Parse(Text, CultureInfo.InvariantCulture);

        public override string ToString() => Text;
    }

    [DataContract]
    public sealed record Contract([property: DataMember] string User, string? Secret);

    public sealed record Quiet(string User, string? Secret)
    {
        public bool ShouldSerializeSecret() => User.Length < 0;
    }

    public sealed record Short([property: Fallback.JsonProperty("n")] int Number);

    public sealed record CuredShort([property: Fallback.JsonProperty("n"), JsonPropertyName("Number")] int Number);

    public sealed record Reading([property: JsonNumberHandling(JsonNumberHandling.AllowNamedFloatingPointLiterals)] double Degrees);

    public sealed record Positive(int Count)
    {
        public int Count { get; init; } = Count > 0 ? Count : throw new ArgumentException($"secret {Count}");
    }

    public sealed record Profile
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public required string? Nickname { get; init; }
    }

    public sealed record CuredProfile
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
        public required string? Nickname { get; init; }
    }

    public sealed record Aging(int Born)
    {
        private static long Clock;

        public long Age => Interlocked.Increment(ref Clock) - Born;

        public override string ToString() => $"{Born}";
    }

    public sealed class Account
    {
        public long Balance { get; private set; }

        public List<int> History { get; private set; } = [];

        public Account Add(int amount)
        {
            Balance += amount;
            History.Add(amount);
            return this;
        }

        public override string ToString() => $"{Balance} {string.Join(',', History)}";
    }

    public sealed class Encapsulated(IReadOnlyList<int> numbers)
    {
        private readonly List<int> _all = [.. numbers];
        private readonly object _gate = new();

        public IReadOnlyList<int> Numbers => _all.AsReadOnly();

        public override string ToString()
        {
            lock (_gate)
                return string.Join(',', _all);
        }
    }

    public sealed class Observed : INotifyPropertyChanged
    {
        private string? _name;

        public event PropertyChangedEventHandler? PropertyChanged;

        public string? Name
        {
            get => _name;
            set
            {
                _name = value;
                PropertyChanged?.Invoke(this, new(nameof(Name)));
            }
        }

        public Observed Watched()
        {
            PropertyChanged += (_, _) => { };
            return this;
        }

        public override string ToString() => $"{Name}";
    }

    public sealed class Cached(string name)
    {
        private string? _upper;

        public string Name => name;

        public override string ToString() => _upper ??= name.ToUpperInvariant();
    }

    public sealed class CuredCached(string name)
    {
        [Derived]
        private string? _upper;

        public string Name => name;

        public override string ToString() => _upper ??= name.ToUpperInvariant();
    }

    public sealed class LazyView(string name)
    {
        private readonly Lazy<string> _upper = new(name.ToUpperInvariant);

        public string Name { get; } = name;

        public string Upper => _upper.Value;

        public override string ToString() => Upper;
    }

    /// <summary>Its equality looks only at the id, as that of many entities does.</summary>
    [Fallback.JsonObject(Fallback.MemberSerialization.Fields)]
    public sealed class Entity
    {
        private int _version;

        public int Id { get; init; }

        [JsonIgnore]
        public int Version => _version;

        public Entity Changed()
        {
            _version++;
            return this;
        }

        public override bool Equals(object? obj) => obj is Entity other && other.Id == Id;

        public override int GetHashCode() => Id;

        public override string ToString() => $"{Id} {_version}";
    }

    public sealed class CuredEntity
    {
        [JsonInclude]
        private int _version;

        public int Id { get; init; }

        public CuredEntity Changed()
        {
            _version++;
            return this;
        }

        public override string ToString() => $"{Id} {_version}";
    }

    public class Indexed
    {
        private int _sum;

        public List<int> Numbers { get; init; } = [];

        public T Filled<T>() where T : Indexed
        {
            Rebuild(default);
            return (T)this;
        }

        public override string ToString() => $"{_sum}";

        [OnDeserialized]
        protected void Rebuild(StreamingContext context) => _sum = Numbers.Sum();
    }

    public sealed class CuredIndexed : Indexed, IJsonOnDeserialized
    {
        public void OnDeserialized() => Rebuild(default);
    }

    public sealed class Node
    {
        public int Number { get; init; }

        public Node? Next { get; set; }

        public static Node Ring(int number)
        {
            var first = new Node { Number = number };
            first.Next = new Node { Number = number + 1, Next = first };
            return first;
        }

        public override string ToString() => $"{Number} {Next?.Number} {Next?.Next == this}";
    }

    public sealed class Page : List<int>
    {
        public int Total { get; init; }

        public override string ToString() => $"{Count} of {Total}";
    }

    [Fallback.JsonConverter(typeof(IbanAsText))]
    public readonly struct Iban(string text)
    {
        public override string ToString() => text;
    }

    [TypeConverter(typeof(OrderIdAsText))]
    public readonly struct OrderId(string text)
    {
        public override string ToString() => text;
    }

    public sealed class IbanAsText : Fallback.JsonConverter<Iban>
    {
        public override void WriteJson(Fallback.JsonWriter writer, Iban value, Fallback.JsonSerializer serializer) =>
            writer.WriteValue($"{value}");

        public override Iban ReadJson(
            Fallback.JsonReader reader, Type objectType, Iban existingValue, bool hasExistingValue, Fallback.JsonSerializer serializer) =>
            new($"{reader.Value}");
    }

    public sealed class OrderIdAsText : TypeConverter
    {
        public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) => sourceType == typeof(string);

        public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) => new OrderId($"{value}");
    }

    public sealed class AsText<T>(Func<string, T> parse) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue($"{value}");
    }
}
