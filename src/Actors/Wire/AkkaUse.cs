using System.Reflection;

namespace Actors.Wire;

/// <summary>What an internal of Akka gives us. Only a lack of safety refuses the start.</summary>
internal enum AkkaGain { Safety, Speed }

/// <summary>The internals of Akka that one job needs. It finds them, and notes each that is missing or has another type.</summary>
/// <remarks>Only <see cref="AkkaInternals"/> looks members up. A missing one is null, and so is each member of a missing type.</remarks>
/// <param name="loss">What happens without them, as the end of a sentence.</param>
internal sealed class AkkaUse(AkkaGain gain, string loss)
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
    private const int TextTokens = 0x70000000;

    private readonly List<(string Name, object? Found)> _members = [];

    public AkkaGain Gain => gain;

    /// <summary>A text is found as its assembly.</summary>
    public IReadOnlyList<(string Name, object? Found)> Members => _members;

    public bool IsComplete { get; private set; } = true;

    public string Lack => $"{string.Join(" and ", _members.Where(each => each.Found is null).Select(each => each.Name))}, so {loss}";

    /// <param name="name">Within the namespace that has the name of the assembly.</param>
    public Type? Class(string assembly, string name) => Note(name, Type.GetType($"{assembly}.{name}, {assembly}"));

    /// <summary>A field that we read as a <typeparamref name="T"/>.</summary>
    public FieldInfo? Field<T>(Type? owner, string name) => Field(owner, name, typeof(T));

    /// <param name="kind">The type as which we read the field.</param>
    public FieldInfo? Field(Type? owner, string name, Type? kind) =>
        kind is null ? null : Member(owner, name, owner?.GetField(name, Any), field => field.FieldType.IsAssignableTo(kind));

    public FieldInfo? WrittenField<T>(Type? owner, string name) =>
        Member(owner, name, owner?.GetField(name, Any), field => field.FieldType == typeof(T));

    public PropertyInfo? Property<T>(Type? owner, string name) =>
        Member(owner, name, owner?.GetProperty(name, Any), property => property.PropertyType.IsAssignableTo(typeof(T)));

    /// <summary>A method of the owner itself that returns a <typeparamref name="T"/>.</summary>
    public MethodInfo? Method<T>(Type? owner, string name, params Type[] parameters) =>
        Member(owner, name, owner?.GetMethod(name, Any | BindingFlags.DeclaredOnly, parameters),
            method => method.ReturnType.IsAssignableTo(typeof(T)));

    public MethodInfo? Setter<T>(Type owner, string name) =>
        Member(owner, $"set_{name}", owner.GetMethod($"set_{name}", Any, [typeof(T)]), _ => true);

    public ConstructorInfo? Constructor(Type? owner, params Type[] parameters) =>
        Member(owner, $"ctor({string.Join(", ", parameters.Select(type => type.Name))})", owner?.GetConstructor(parameters), _ => true);

    /// <summary>For classes that we know only by their names.</summary>
    public AkkaUse WithClasses(string assembly, params string[] names)
    {
        Array.ForEach(names, name => Class(assembly, name));
        return this;
    }

    /// <summary>For names of actors, and other texts in Akka's code. A text that ends in a blank is the beginning of one.</summary>
    public AkkaUse WithTexts(string assembly, params string[] texts)
    {
        foreach (var text in texts)
            Note($"the text '{text}' in {assembly}", WithText(assembly, text));
        return this;
    }

    /// <summary>The same members, for a job that gains something else from them.</summary>
    public AkkaUse As(AkkaGain otherGain, string otherLoss)
    {
        var other = new AkkaUse(otherGain, otherLoss);
        _members.ForEach(member => other.Note(member.Name, member.Found));
        return other;
    }

    public AkkaUse Lacking(string name)
    {
        Note<object>(name, found: null);
        return this;
    }

    private static Assembly? WithText(string name, string wanted)
    {
        try
        {
            // The texts of a module follow each other. Each has its size, two bytes for a character, and one more byte.
            var assembly = Assembly.Load(name);
            for (var offset = 1; ;)
            {
                var text = assembly.ManifestModule.ResolveString(TextTokens | offset);
                if (wanted.EndsWith(' ') ? text.StartsWith(wanted, StringComparison.Ordinal) : text == wanted)
                    return assembly;
                var size = (2 * text.Length) + 1;
                offset += size + size switch { < 0x80 => 1, < 0x4000 => 2, _ => 4 };
            }
        }
        catch (Exception e) when (e is ArgumentException or FileNotFoundException)      // after the last text, or without the assembly
        {
            return null;
        }
    }

    private T? Member<T>(Type? owner, string name, T? found, Func<T, bool> fits) where T : MemberInfo
    {
        if (owner is null)
            return null;
        var isUsable = found is not null && fits(found);
        return Note($"{owner.Name}.{name}", isUsable ? found : null);
    }

    private T? Note<T>(string name, T? found) where T : class
    {
        _members.Add((name, found));
        IsComplete &= found is not null;
        return found;
    }
}
