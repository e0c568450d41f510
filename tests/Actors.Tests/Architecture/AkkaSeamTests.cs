using System.Text.RegularExpressions;
using Actors.Wire;

namespace Actors.Tests.Architecture;

/// <summary>Only <see cref="AkkaInternals"/> reaches into Akka by name, so the start sees each member that is missing.</summary>
[Trait("Part", "checks")]
public sealed partial class AkkaSeamTests
{
    private static readonly string[] Seam = ["AkkaInternals.cs", "AkkaUse.cs"];

    /// <summary>Parts of the lines that look like such a use, and are none.</summary>
    private static readonly string[] Harmless =
    [
        // Akka's settings name these classes and this file, and a start fails without them.
        "\"Akka.Remote.Transport.DotNetty.TcpTransport,", "\"Akka.Cluster.SBR.", "\"Akka.Persistence.Sql.", "\"Akka.Serialization.",
        "\"Akka.Remote.Configuration.Remote.conf\"", "daemon-create to \\\"Akka.Remote.",

        // These reflect on our own classes, or on those of the application, of .NET and of databases.
        "nameof(MemberwiseClone)", "GetMethod(nameof(ToString)", "typeof(EntityClass).", "frame.GetMethod()", "$\"ShouldSerialize{",
        "const BindingFlags Static =", "const BindingFlags Any =", "const BindingFlags Own =", "k__BackingField\", Own)",
        "GetProperty(\"Instance\", Static)", "var fields = type.GetFields(", "GetProperty(\"Count\")", "error.GetType().GetProperty(",
        "connection.GetType().Name", "GetMember(name, MemberTypes.Property", "GetMember(method.Name, MemberTypes.Method",
        "nameof(TargetOfAllEvents)",

        // The checks of code allow calls of these loggers.
        "\"Akka.Event.\", \"Serilog.\"",
    ];

    [Fact, Gate]
    public void No_other_file_reflects_on_Akka()
    {
        var source = ManualPage.FileOf("src");
        var found = (from file in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
                     let name = Path.GetRelativePath(source, file)
                     where name.Split(Path.DirectorySeparatorChar)[1] is not ("bin" or "obj")
                     from line in SuspectLines(File.ReadAllText(file))
                     select (IsInSeam: Seam.Contains(Path.GetFileName(file)), Text: $"{name}: {line}"))
            .ToLookup(line => line.IsInSeam, line => line.Text);

        Assert.NotEmpty(found[true]);
        Assert.False(
            found[false].Any(),
            $"Move these to AkkaInternals, or to {nameof(Harmless)} if they are not Akka's:\n{string.Join('\n', found[false])}");
    }

    [Theory]
    [InlineData("using Akka.Actor;\ntypeof(Mailbox).GetField(\"_status\", Private)", true)]
    [InlineData("using Akka.Actor;\nactor.GetType().GetProperty(name)", true)]
    [InlineData("using Akka.Actor;\nWorker?.GetMethod(\"Done\")", true)]
    [InlineData("using Akka.Actor;\nconst BindingFlags Private = BindingFlags.NonPublic;", true)]
    [InlineData("typeof(Akka.Actor.Props).Assembly.GetType($\"{space}.Hidden\")", true)]
    [InlineData("using Akka.Event;\n[UnsafeAccessor(UnsafeAccessorKind.Field, Name = \"_log\")]", true)]
    [InlineData("using Akka.Actor;\nif (reason.GetType().Name != \"Hidden\")", true)]
    [InlineData("Type.GetType(\"Akka.Remote.Remoting, Akka.Remote\")", true)]
    [InlineData("using Akka.Actor;\nsystem.ActorSelection(\"/system/cluster/core\")", true)]
    [InlineData("use.Class(Remote, \"Hidden\"); new AkkaUse(Safety, \"\")", true)]
    [InlineData("typeof(Order).GetField(\"_total\", BindingFlags.NonPublic)", false)]
    [InlineData("using Akka.Actor;\njson.GetProperty(\"Message\")", false)]
    [InlineData("using Akka.Actor;\n    // typeof(Mailbox).GetField(\"_status\")", false)]
    [InlineData("throw new IOException(\"Akka.Remote has no port\");", false)]
    public void The_scan_tells_what_may_reflect_on_Akka(string code, bool reflects) => Assert.Equal(reflects, SuspectLines(code).Any());

    [Fact]
    public void The_oldest_Akka_that_the_packages_accept_is_a_tested_one_and_the_manual_names_those()
    {
        var oldest = AkkaInternals.TestedVersions.Split(' ', ',')[0];

        Assert.Contains($"\"Akka\" Version=\"[{oldest}, ", File.ReadAllText(ManualPage.FileOf("Directory.Packages.props")));
        Assert.Contains($"Akka.NET {AkkaInternals.TestedVersions}", File.ReadAllText(ManualPage.FileOf("docs/reference/versions.md")));
    }

    private static IEnumerable<string> SuspectLines(string code)
    {
        var lines = code.Split('\n', StringSplitOptions.TrimEntries)
            .Where(line => !line.StartsWith("//", StringComparison.Ordinal)).ToList();
        var usesAkka = lines.Exists(line => line.Contains("Akka.", StringComparison.Ordinal));
        return lines.Where(line => NameInAkka().IsMatch(line) || (usesAkka && Reflection().IsMatch(line)))
            .Where(line => !Harmless.Any(part => line.Contains(part, StringComparison.Ordinal)));
    }

    [GeneratedRegex("""
        "Akka\.\w[\w.+`]*[",{] | "/system/ | new\ AkkaUse\b
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex NameInAkka();

    // JSON has a GetProperty too.
    [GeneratedRegex("""
        UnsafeAccessor | BindingFlags\.NonPublic | \.Get(Field|Method|Member|NestedType|Constructor)\( | Assembly\.GetType\(
        | (typeof\([^)]*\)|GetType\([^)]*\)|\?)!?\.GetProperty\( | GetType\(\)\.(Full)?Name\ (==|!=|is\b|switch)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Reflection();
}
