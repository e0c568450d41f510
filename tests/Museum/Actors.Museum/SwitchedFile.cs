using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace Actors.Museum;

/// <summary>A source file with many mistakes in it. Each member that a mistake changes chooses between its versions at run time.</summary>
/// <remarks>A mistake may change bodies and constants, and add members and types. These are unused while it is switched off.</remarks>
internal sealed class SwitchedFile(string source)
{
    private const string Box = "System.Runtime.CompilerServices.StrongBox<string>";

    // A type for each file, so that no project needs another reference.
    private const string Switch = $$"""

        file static class Mistake
        {
            private static readonly {{Box}} Box = ({{Box}})System.AppContext.GetData("{{Job.SwitchName}}");

            public static bool Is(string name) => Box.Value == name;
        }
        """;

    private readonly Dictionary<string, MemberDeclarationSyntax> _members = MembersOf(source);
    private readonly Dictionary<SyntaxNode, List<(string Mistake, SyntaxNode Code)>> _versions = [];
    private readonly List<TextChange> _added = [];

    /// <summary>The files that the mistakes change, with all mistakes in them.</summary>
    /// <exception cref="FormatException">A mistake does not fit the source.</exception>
    public static Dictionary<string, string> Of(Sources sources, IEnumerable<Exhibit> exhibits)
    {
        var files = new Dictionary<string, SwitchedFile>();
        foreach (var exhibit in exhibits)
        {
            foreach (var (path, text) in sources.With(exhibit))
            {
                if (!files.TryGetValue(path, out var file))
                    files.Add(path, file = new SwitchedFile(sources[path]));
                file.Add(exhibit.Name, text);
            }
        }

        return files.ToDictionary(file => file.Key, file => file.Value.ToString());
    }

    /// <summary>Adds a mistake. <paramref name="text"/> is the file with only this mistake in it.</summary>
    /// <exception cref="FormatException">The mistake changes something that cannot be switched.</exception>
    public void Add(string mistake, string text)
    {
        if (CSharpSyntaxTree.ParseText(text).GetDiagnostics().FirstOrDefault() is { } error)
            throw new FormatException($"{mistake}: the new text is not C#: {error.GetMessage(null)}");
        foreach (var (key, member) in MembersOf(text))
        {
            if (!_members.TryGetValue(key, out var original))
                AddMember(mistake, member);
            else if (member is not BaseTypeDeclarationSyntax && !member.IsEquivalentTo(original, topLevel: false))
                AddVersions(mistake, original, member);
        }
    }

    public override string ToString()
    {
        var changes = _versions.Select(each => Choice(each.Key, each.Value)).Concat(_added).OrderBy(change => change.Span.Start);
        return SourceText.From(source).WithChanges(changes) + Switch;
    }

    private void AddMember(string mistake, MemberDeclarationSyntax member)
    {
        if (member.Modifiers.Any(SyntaxKind.OverrideKeyword))
            throw new FormatException($"{mistake}: a new override would act while the mistake is switched off");
        if (member.Parent is not TypeDeclarationSyntax parent)
            _added.Add(new TextChange(new TextSpan(source.Length, 0), $"\n{member}\n"));
        else if (_members.GetValueOrDefault(KeyOf(parent)) is TypeDeclarationSyntax type)       // otherwise it comes with its new type
            _added.Add(new TextChange(new TextSpan(type.CloseBraceToken.SpanStart, 0), $"{member}\n"));
    }

    private void AddVersions(string mistake, MemberDeclarationSyntax original, MemberDeclarationSyntax member)
    {
        var (before, after) = (CodeOf(original), CodeOf(member));
        if (!TokensBeside(before, original).SequenceEqual(TokensBeside(after, member)))
            throw new FormatException($"{mistake}: only bodies and constants can be switched, but the rest of {KeyOf(member)} differs");
        foreach (var (right, wrong) in before.Zip(after).Where(pair => !pair.First.IsEquivalentTo(pair.Second, topLevel: false)))
        {
            if (!_versions.TryGetValue(right, out var versions))
                _versions.Add(right, versions = []);
            versions.Add((mistake, wrong));
        }
    }

    /// <summary>Replaces a body or constant by code that chooses among its versions.</summary>
    private static TextChange Choice(SyntaxNode right, List<(string Mistake, SyntaxNode Code)> versions)
    {
        var text = new StringBuilder("{\n");
        foreach (var (mistake, wrong) in versions)
            text.Append("if (Mistake.Is(\"").Append(mistake).Append("\"))\n").Append(Block(wrong)).Append("\nelse ");
        var block = text.Append(Block(right)).Append("\n}").ToString();
        if (right is EqualsValueClauseSyntax { Parent: VariableDeclaratorSyntax { Parent: VariableDeclarationSyntax declared } constant })
        {
            var field = (FieldDeclarationSyntax)declared.Parent!;
            var modifiers = field.Modifiers.ToString().Replace("const", "static", StringComparison.Ordinal);
            return new TextChange(field.Span, $"{modifiers} {declared.Type} {constant.Identifier} {{ get {block} }}");
        }

        var span = TextSpan.FromBounds(right.SpanStart, right.Parent!.Span.End);        // with the semicolon after an expression
        return new TextChange(span, right.Parent is BasePropertyDeclarationSyntax ? $"{{ get {block} }}" : block);
    }

    private static string Block(SyntaxNode code) => code switch
    {
        EqualsValueClauseSyntax constant => $"{{ return {constant.Value}; }}",
        ArrowExpressionClauseSyntax { Expression: ThrowExpressionSyntax } arrow => $"{{ {arrow.Expression}; }}",
        ArrowExpressionClauseSyntax arrow => $"{{ {(HasResult(arrow.Parent!) ? "return " : "")}{arrow.Expression}; }}",
        _ => code.ToString(),
    };

    private static bool HasResult(SyntaxNode owner) => owner switch
    {
        MethodDeclarationSyntax method when method.Modifiers.Any(SyntaxKind.AsyncKeyword) => method.ReturnType is GenericNameSyntax,
        MethodDeclarationSyntax method => method.ReturnType.ToString() != "void",
        AccessorDeclarationSyntax accessor => accessor.IsKind(SyntaxKind.GetAccessorDeclaration),
        _ => owner is not ConstructorDeclarationSyntax,
    };

    /// <summary>The parts of a member that can be switched.</summary>
    private static List<SyntaxNode> CodeOf(MemberDeclarationSyntax member) => member switch
    {
        FieldDeclarationSyntax { Declaration.Variables: [{ Initializer: { } value }] } when member.Modifiers.Any(SyntaxKind.ConstKeyword)
            => [value],
        BasePropertyDeclarationSyntax { AccessorList: { } list } => [.. list.Accessors.SelectMany(BodyOf)],
        _ => [.. BodyOf(member)],
    };

    private static IEnumerable<SyntaxNode> BodyOf(SyntaxNode owner)
        => owner.ChildNodes().Where(child => child is BlockSyntax or ArrowExpressionClauseSyntax);

    private static IEnumerable<string> TokensBeside(List<SyntaxNode> code, SyntaxNode member)
        => member.DescendantTokens(node => !code.Contains(node)).Select(token => token.Text).Where(text => text != ";");

    private static Dictionary<string, MemberDeclarationSyntax> MembersOf(string text) => CSharpSyntaxTree.ParseText(text).GetRoot()
        .DescendantNodes(node => node is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax or TypeDeclarationSyntax)
        .OfType<MemberDeclarationSyntax>()
        .Where(member => member is not BaseNamespaceDeclarationSyntax)
        .ToDictionary(KeyOf);

    private static string KeyOf(MemberDeclarationSyntax member)
    {
        var name = member switch
        {
            TypeDeclarationSyntax type => $"{type.Identifier}{type.TypeParameterList}",
            MethodDeclarationSyntax method => $"{method.ExplicitInterfaceSpecifier}{method.Identifier}{method.TypeParameterList}",
            PropertyDeclarationSyntax property => $"{property.ExplicitInterfaceSpecifier}{property.Identifier}",
            BaseFieldDeclarationSyntax field => field.Declaration.Variables[0].Identifier.Text,
            _ => string.Join(' ', member.ChildTokens().Where(token => !token.IsKind(SyntaxKind.SemicolonToken))),
        };
        var parameters = member is BaseMethodDeclarationSyntax code ? code.ParameterList.ToString() : "";
        return $"{(member.Parent is TypeDeclarationSyntax parent ? $"{KeyOf(parent)}." : "")}{name}{parameters}";
    }
}
