using System.Reflection;
using Actors.Hosting;

namespace Actors.Contracts;

/// <summary>A type, and the name of one of its parts, as a <see cref="ContractChangeAttribute"/> has them.</summary>
/// <param name="Earlier">How often the kept contract had that name in its attributes. Each one excuses only one change.</param>
internal sealed record ChangeSite(Type Owner, string Name, int Earlier = 0)
{
    public bool IsMeant => Marks.Count() > Earlier;

    public IEnumerable<string> Marks => MarksOf(Owner).Where(name => name == Name);

    public bool GivesUp => Owner.GetCustomAttributes<ContractChangeAttribute>().Any(change => change.GivesUp == Name);

    public string Advice => $"mark {KeyedGroup.TextOf(Owner)} with {Further}[ContractChange({Quoted(Name)})]";

    public string AdviceToGiveUp =>
        $"lose what is stored for {Name}, with {Further}[ContractChange(GivesUp = {Quoted(Name)})] on {KeyedGroup.TextOf(Owner)}";

    private string Further => Earlier > 0 ? "a further " : "";

    public static IEnumerable<string> MarksOf(Type? type) => (type?.GetCustomAttributes<ContractChangeAttribute>() ?? [])
        .SelectMany(change => change.Names.Append(change.GivesUp)).OfType<string>().Order(StringComparer.Ordinal);

    /// <summary>A literal of C#.</summary>
    public static string Quoted(string name) => $"\"{name.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"";

    public ChangeSite After(Schema kept) => this with { Earlier = kept.Meant.Count(name => name == Name) };

    public override string ToString() => $"'{Name}' of {KeyedGroup.TextOf(Owner)}";
}
