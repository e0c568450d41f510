using System.Reflection;
using Actors.Contracts;
using Microsoft.CodeAnalysis;

namespace Actors.Application.Tests.Contracts;

/// <summary>The table of the manual, change by change. The type <c>T</c> has the contract.</summary>
[Gate]
public sealed class ContractRuleTests
{
    private const string Shapes = """[JsonDerivedType(typeof(A), "a")] abstract record B; record A(int X) : B; record T(B Shape);""";
    private const string Unmarked = "record T(Guid A);";
    private const string Marked = """[ContractChange(GivesUp = "A")] record T(string A);""";
    private const string AsText = "[JsonConverter(typeof(JsonStringEnumConverter))]";
    private const string Nullable = "\n#nullable enable\n";
    private const string Wide = """[ContractChange("A", "B", "C", "D")] record T(long A, double B, decimal C, int? D);""";
    private const string LeftOut = "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]";
    private const string Closed = "[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]";
    private const string TwoShapes = """
        [JsonDerivedType(typeof(A), "a"), JsonDerivedType(typeof(C), "c")] abstract record B;
        record A(int X) : B; record C(int X) : B; record T(B Shape);
        """;

    private const string Cases = "record Card(int Cents); union U(Card, string);";
    private const string Union = Cases + "record T(U With);";
    private const string Classified = """
        [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))] union U(Card, Cash);
        record Card(int Cents, int Number); record Cash(int Coins); record T(U With);
        """;

    private const string Checked = """
        record T(string Mail) { public string Mail { get; } = Mail.Contains('@') ? Mail : throw new ArgumentException(); }
        """;

    private const string Converter = """
        class C : JsonConverter<int> {
            public override int Read(ref Utf8JsonReader r, Type t, JsonSerializerOptions o) => 0;
            public override void Write(Utf8JsonWriter w, int v, JsonSerializerOptions o) => w.WriteStringValue("");
        }
        """;

    private static readonly string Customers =
        Machine("""Dictionary<K, V>("all")""", "record K(string Shop, int No); record V(string Name);");

    /// <summary>The releases in their order, and a part of the refusal of the last one.</summary>
    private static readonly Dictionary<string, (string[] Releases, string? Refusal)> Changes = new()
    {
        ["a new member"] = (["record T(int A);", "record T(int A, string B = null);"], null),
        ["a removed member"] = (["record T(int A, int B);", "record T(int A);"], null),
        ["a reordered, renamed class"] = (["record I(int A, int B); record T(I I);", "record J(int B, int A); record T(J I);"], null),
        ["wider numbers"] = (["record T(int A, float B, long C, int D);", Wide], null),
        ["a wider number without a mark"] = (["record T(int A);", "record T(decimal A);"],
            "'A' of T was stored as Int32, and is Decimal now, so old nodes could not read all new values: take two releases. "
            + "In the first, mark T with [ContractChange(\"A\")], and store only values of the old kind. In the second, store the wider"),
        ["a change after a wider number has served"] = (["record T(int A);", "record T(long A);", "record T(long A, int B = 0);"], null),
        ["a new default in a struct"] = (["record struct T(int A);", "record struct T(int A, int B = 1, string C = \"c\");"], null),
        ["a new default that JSON does not use"] = (["record T(int A);", "record T(int A, int B = 1) { public T() : this(0, 0) { } }"],
            "JSON does not use its default"),
        ["a new member without a default"] = (["record T(int A);", "record T(int A, int B);"], "lack 'B' of T, and it has no default"),
        ["a new text without a default"] = (["record T;", Nullable + "record T { public string B { get; init; } = null!; }"], "no default"),
        ["a new nullable member"] = (["record T(int A);", Nullable + "record T(int A, string? B, int? C);"], null),
        ["a new member that the constructor demands"] = (["record T(int A);",
            "record T(int A, string B) { public string B { get; } = B ?? throw new ArgumentException(); }"], "T requires B"),
        ["another default of a member that data lacks"] = (["record T;", "record T(int A = 1);", "record T(int A = 2);"],
            "'A' of T has another default"),
        ["another default of a member that all data has"] = (["record T(int A = 1);", "record T(int A = 2);"], null),
        ["a rollback of a meant default"] = (
            ["record T;", "record T(int A = 1);", "[ContractChange(\"A\")] record T(int A = 2);", "record T(int A = 1);"], null),
        ["a default for a member that is left out"] = ([$"record T {{ {LeftOut} public string A {{ get; init; }} }}",
            "record T { public string A { get; init; } = \"a\"; }"], "has another default"),
        ["a default that code computes"] = (["record T;", "record T { public int A { get; init; } = \"a\".Length + int.Parse(\"1\"); }",
            "record T { public int A { get; init; } = int.Parse(\"7\"); }"], null),
        ["a member that was left out and is required"] = ([$"record T {{ {LeftOut} public string A {{ get; init; }} }}",
            "record T { public required string A { get; init; } }"], "T requires A"),
        ["a member that moves and is renamed"] = (["record P(int A, int B); record T(P P);", "record P(int A); record T(P P, int C = 0);"],
            "the stored 'B' of P is gone, and may have become 'C' of T"),
        ["a member that leaves one subtype, and a new one in another"] = (
            [TwoShapes, TwoShapes.Replace("A(int X)", "A").Replace("C(int X)", "C(int X, int Y = 0)")], null),
        ["an inserted element of a tuple"] = (["record T(List<(string Item, int Cents)> A);",
            "record T(List<(string Item, int Count, int Cents)> A);"], "'A' of T has a tuple with other elements"),
        ["swapped elements of a tuple"] = (["record T((int X, int Y) A);", "record T((int Y, int X) A);"], "element X in another place"),
        ["a renamed element of a tuple"] = (["record T((int X, int Y) A);", "record T((int X, int Z) A);"], null),
        ["a discriminator that another subtype takes"] = (
            [TwoShapes, TwoShapes.Replace("(A)", "(Z)").Replace("(C)", "(A)").Replace("(Z)", "(C)")],
            "was stored for A, and is read as C now"),
        ["a renamed class of a subtype"] = ([TwoShapes, TwoShapes.Replace("(A)", "(Z)").Replace("A(int", "Z(int")], null),
        ["a discriminator that becomes a number"] = ([Shapes.Replace("\"a\"", "\"1\""), Shapes.Replace("\"a\"", "1")], "in another way"),
        ["a list that is populated"] = (["class T { public List<int> A { get; set; } = [1]; }",
            "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)] class T { public List<int> A { get; set; } = [1]; }"],
            "'A' of T would change a stored ["),
        ["a NaN that is no longer allowed"] = (
            ["[JsonNumberHandling(JsonNumberHandling.AllowNamedFloatingPointLiterals)] record T(double A);", "record T(double A);"],
            "would not read a stored \"NaN\""),
        ["a removed member that is refused as unknown"] = (["record T(int A, int B);", Closed + "record T(int A);"], "refuses unknown"),
        ["a new member that old nodes refuse"] = ([Closed + "record T;", Closed + "record T(int A = 0);"], "old nodes refuse unknown"),
        ["a computed member that old nodes refuse"] = ([Closed + "record T;", Closed + "record T { public int A => 1; }"], "computed A"),
        ["a member that becomes ignored"] = (["record T(int A);", "record T([property: JsonIgnore] int A);"], "T still has A"),
        ["a class that becomes a struct"] = (["record P(int A); record T(P P);", "record struct P(int A); record T(P P);"],
            "'P' of T would not read a stored null"),
        ["a new member beside a checked one"] = ([Checked, Checked.Replace("string Mail)", "string Mail, int B = 0)")], null),
        ["a new check of a stored member"] = (["record T(string Mail);", Checked], "T throws for values that it has read before"),
        ["a renamed value of an enum"] = (["enum K { In, Out } record T(K K);", "enum K { In, Off } record T(K K);"], null),
        ["a new value after a renamed one"] = (["enum K { In } record T(K K);", "enum K { Up } record T(K K);",
            "enum K { Up, Fee } record T(K K);"], null),
        ["a value that is inserted before a renamed one"] = (
            ["enum K { In, Out } record T(K K);", "enum K { In, Fee, Off } record T(K K);"], "which is Fee now"),
        ["a stored name of flags that gains one"] = ([$"[Flags] {AsText} enum K {{ A = 1, B = 2, All = 3 }} record T(K K);",
            $"[Flags] {AsText} enum K {{ A = 1, B = 2, C = 4, All = 7 }} record T(K K);"], "is written in another way (as 2 flags)"),
        ["flags as text that grow"] = ([$"[Flags] {AsText} enum K {{ A = 1, B = 2, Both = 3 }} record T(K K);",
            $"[Flags] {AsText} enum K {{ A = 1, B = 2, C = 4, Both = 3 }} record T(K K);"], null),
        ["a list that becomes a stack"] = (["record T(List<int> A);", "record T(Stack<int> A);"], "is written in another way (a stack)"),
        ["flags that grow"] = (["[Flags] enum K { A = 1, B = 2, All = 3 } record T(K K);",
            "[Flags] enum K { A = 1, B = 2, C = 4, All = 7 } record T(K K);"], null),
        ["a name that is split in two"] = (["record T(string Name);", "record T(string First, string Last);"],
            "and has the new First, Last: keep the old type, and add an Upgrade"),
        ["a loss that a plain mark does not excuse"] = (["record T(int A);", "[ContractChange(\"A\")] record T(int B = 0);"],
            "[ContractChange(GivesUp = \"A\")]"),
        ["a plain mark for a loss that has served"] = (["record T(int A);", "[ContractChange(\"A\")] record T(int B);",
            "[ContractChange(\"A\")] record T(int B, int C = 0);"], null),
        ["a renamed collection"] = ([Machine("""List<int>("a")"""), Machine("""List<int>("b")""")],
            "in 'main', the list 'a' is gone, and the new list 'b' does not have its data: mark T with [FormerName(\"b\", \"a\")]"),
        ["a renamed counter"] = ([Machine("""Counter("a")"""), Machine("""Counter("b")""")], "the counter 'a' is gone"),
        ["a collection with its former name"] = (
            [Machine("""List<int>("a")"""), "[FormerName(\"b\", \"a\")]" + Machine("""List<int>("b")""")], null),
        ["another kind under a former name"] = (
            [Machine("""List<int>("a")"""), "[FormerName(\"b\", \"a\")]" + Machine("""List<bool>("b")""")], "stored as Int32"),
        ["a collection that is given up"] = (
            [Machine("""List<int>("a")"""), "[ContractChange(GivesUp = \"a\")]" + Machine("""List<int>("b")""")], null),
        ["a removed collection, and a new counter"] = ([Machine("""List<int>("a")"""), Machine("""Counter("b")""")], null),
        ["a counter that has served in place of a list"] = (
            [Machine("""List<int>("a")"""), Machine("""Counter("a")"""), Machine("""Counter("a")""")], null),
        ["a rollback of a new collection"] = (
            [Machine("""List<int>("a")"""), Machine("""List<int>("b")"""), Machine("""List<int>("a")""")], null),
        ["a new last value of an enum"] = (["enum K { In, Out } record T(K K);", "enum K { In, Out, Fee } record T(K K);"], null),
        ["a new subtype"] = ([Shapes, Shapes.Replace("\"a\")", "\"a\"), JsonDerivedType(typeof(C), \"c\")") + "record C : B;"], null),
        ["an array that becomes a list"] = (["record T(int[] A);", "record T(List<int> A);"], null),
        ["a new computed member"] = (["record T(int A, int B);", "record T(int A) { public int C => A; }"], null),
        ["an inserted value of an enum as text"] = ([$"enum K {{ In, Out }} record T([property: {AsText[1..]} K? K);",
            $"{AsText} enum K {{ In, Fee, Out }} record T(K? K);"], null),
        ["a converter"] = (["record T(string A);", Converter + "record T([property: JsonConverter(typeof(C))] int? A);"], null),
        ["a rollback after a wider number"] = (["record T(int A);", "record T(long A, int B);", "record T(int A);"], null),
        ["a rollback of a meant change"] = (["record T(int A);", "[ContractChange(\"A\")] record T(int B);", "record T(int A);"], null),
        ["a type that contains itself"] = (
            ["record T(T Next, int A);", "record T(U Next, int A); record U(T Next, int A, int B = 0);"], null),
        ["a new case of a union"] = ([Union, Union.Replace("string)", "string, bool)")], null),
        ["a renamed case"] = ([Union, Union.Replace("Card", "Debit")], null),
        ["a wider case"] = (
            ["union U(int, string); record T(U A);", "[ContractChange(\"Int32\")] union U(string, long); record T(U A);"], null),
        ["a union that contains itself"] = (
            ["union U(U[], int); record T(U A);", "[ContractChange(\"Int32\")] union U(U[], long); record T(U A);"], null),
        ["a new case with other members"] = ([Classified, Classified.Replace("Cash)", "Cash, Gift)") + "record Gift(int Code);"], null),
        ["a renamed member of a case"] = ([Union, Union.Replace("Cents", "Amount")], "Card lacks the stored Cents, and has the new Amount"),
        ["a renamed member of a renamed case"] = ([Union, Union.Replace("Card", "Debit").Replace("Cents", "Sum")], "the stored Cents"),
        ["a renamed member of a case in a nullable union"] = (
            [Union.Replace("U With", "U? With"), Union.Replace("U With", "U? With").Replace("Cents", "Sum")], "lacks the stored Cents"),
        ["a renamed member of a case in a state machine"] = (
            [Machine("""List<U>("a")""", Cases), Machine("""List<U>("a")""", Cases.Replace("Cents", "Sum"))], "lacks the stored Cents"),
        ["a removed case"] = ([Union, Union.Replace("Card, string", "Card")], "U lacks the stored case String"),
        ["a removed case beside a similar one"] = ([Classified, Classified.Replace("Card, Cash", "Card")], "lacks the stored case Cash"),
        ["a case that gets a member of another one"] = ([Classified, Classified.Replace("int Coins", "int Coins, int Cents")],
            "JSON may read the case Card of U as Cash, by its new Cents"),
        ["a renamed member"] = (["record T(int Cents);", "record T(int Amount);"],
            "the contract 'paid' has changed: T lacks the stored Cents, and has the new Amount: keep the old type, and add an Upgrade "
            + "to a type with a new [Name]; or if it is only renamed, write [property: JsonPropertyName(\"Cents\")] before Amount; "
            + "or lose what is stored for Cents, with [ContractChange(GivesUp = \"Cents\")] on T"),
        ["the fix of a renamed member"] = (["record T(int Cents);", "record T([property: JsonPropertyName(\"Cents\")] int Amount);"], null),
        ["a renamed property in a list"] = (["record T(L[] All); class L { public int Cents { get; set; } }",
            "record T(L[] All); class L { public int Sum { get; set; } }"], "write [JsonPropertyName(\"Cents\")] before Sum"),
        ["two renamed members"] = (["record T(string From, string To);", "record T(string Sender, string Recipient);"],
            "JsonPropertyName(\"From\")] before the new name of From"),
        ["a renamed member of a struct"] = (["record struct T(int A);", "record struct T(int B);"], "[property: JsonPropertyName("),
        ["a renamed member of a base"] = (["record B(int A); record T(int A) : B(A);", "record B(int Z); record T(int Z) : B(Z);"],
            "before B.Z"),
        ["a member of another kind in its place"] = (["record T(int A);", "record T(string B);"], "; or keep A; or lose"),
        ["a second change of a marked member"] = ([Unmarked, Marked, Marked.Replace("string A", "string B")], "a further [ContractChange("),
        ["a second mark"] = ([Unmarked, Marked, "[ContractChange(\"A\")]" + Marked.Replace("string A", "string B")], null),
        ["a new member beside a marked one"] = ([Unmarked, Marked, Marked.Replace("string A", "string A, int B = 0")], null),
        ["a second name for a number"] = (["enum K { A, B } record T(K K);", "enum K { A, Z, B = 1 } record T(K K);"], "which is Z now"),
        ["a removed subtype"] = ([Shapes.Replace("\"a\")", "\"a\"), JsonDerivedType(typeof(C), \"c\")") + "record C : B;", Shapes],
            "B lacks the stored c, so its values cannot be read"),
        ["a number that was a text"] = (["[JsonNumberHandling(JsonNumberHandling.WriteAsString)] record T(int A);", "record T(int A);"],
            "as Int32-as-text, and is Int32 now"),
        ["a list that becomes a set of a machine"] = ([Machine("""List<int>("a")"""), Machine("""Set<int>("a")""")],
            "the list 'a' is gone, and the new set 'a' does not have its data: keep the list"),
        ["a rename in two releases"] = (["record T(int A);", "record T(int A, int B = 0);", "record T(int B = 0);"], "lacks the stored A"),
        ["a meant rename"] = (["record T(int Cents);", "[ContractChange(GivesUp = \"Cents\")] record T(int Amount = 0);"], null),
        ["a mistake beside a meant change"] = (["record T(int A, int B);", "[ContractChange(\"A\")] record T(int C, int D);"], "stored B"),
        ["a member that moves outwards"] = (["record P(int A, int B); record T(P P);", "record P(int A); record T(P P, int B);"],
            "B has moved from P to T"),
        ["another kind"] = (["record T(int A);", "record T(string A);"], "'A' of T was stored as Int32, and is String now"),
        ["a narrower number"] = (["record T(long[] A);", "record T(double[] A);"], "'A' of T was stored as Int64, and is Double now"),
        ["a number that may no longer be null"] = (["record T(int? A);", "record T(int A);"], "as Int32?, and is Int32 now"),
        ["a list that becomes a set"] = (["record T(int[] A);", "record T(HashSet<int> A);"], "as list, and is set now"),
        ["a new required member"] = (["record T;", "record T { public required int A { get; init; } }"], "T requires A"),
        ["an inserted value of an enum"] = (["enum K { In, Out } record T(K K);", "enum K { In, Fee, Out } record T(K K);"],
            "keep Out = 1, and give each new value a number of its own"),
        ["the fix of an inserted value"] = (["enum K { In, Out } record T(K K);", "enum K { In, Fee = 2, Out = 1 } record T(K K);"], null),
        ["a meant name of a value"] = (["enum K { In } record T(K K);", "[ContractChange(\"In\")] enum K { Up } record T(K K);"], null),
        ["a renamed enum value as a key"] = (["enum K { In } record T(Dictionary<K, int> M);",
            "[ContractChange(\"Other\")] enum K { Up } record T(Dictionary<K, int> M);"], "[JsonStringEnumMemberName(\"In\")] before Up"),
        ["a renamed subtype"] = ([Shapes, Shapes.Replace("\"a\"", "\"b\"")], "write [JsonDerivedType(typeof(A), \"a\")]"),
        ["a renamed member of a subtype"] = ([Shapes, Shapes.Replace("int X", "int Y")], "A lacks the stored X"),
        ["lost subtypes"] = ([Shapes, "record B; record T(B Shape);"], "B has lost its subtypes (a)"),
        ["a class that becomes abstract"] = (["record B; record T(B Shape);", Shapes], "B requires $type"),
        ["a new member of a stored value"] = ([Customers, Customers.Replace("string Name", "string Name, int Age = 0")], null),
        ["a renamed member of a stored value"] = ([Customers, Customers.Replace("string Name", "string Title")],
            "the contract 'main/dictionary/all/value' has changed: V lacks the stored Name"),
        ["a renamed member of a command"] = ([Customers, Customers.Replace("int Count", "int Size")], "'main/command' has changed"),
        ["reordered members of a key"] = ([Customers, Customers.Replace("string Shop, int No", "int No, string Shop")],
            "the key K had the members (Shop, No), and has (No, Shop)"),
        ["a meant new member of a key"] = ([Customers, Customers.Replace("record K(", "[ContractChange(\"A\")] record K(int A, ")],
            "the key K"),
        ["a computed member of a key"] = ([Customers, Customers.Replace("int No);", "int No) { public int A => 1; }")], "the key K"),
        ["a new key in a new collection"] = ([Customers, Customers.Replace("""("all")""", """("all").Count + Set<Guid>("ids")""")], null),
        ["another kind in a set"] = ([Machine("""Set<int>("a")"""), Machine("""Set<string>("a")""")], "a key is found by its bytes"),
        ["another kind in a lambda"] = ([Machine("""new Func<object>(() => List<int>("a"))"""), Machine("""List<string>("a")""")],
            "'a' of T was stored as Int32"),
        ["a meant kind of a list"] = ([Machine("""List<int>("a")"""),
            "[ContractChange(GivesUp = \"a\")]" + Machine("""List<string>("a")""")], null),
        ["a value in a collection with a computed name"] = ([Machine("""List<V>($"a{c}")""", "record V(int A);"),
            Machine("""List<V>($"a{c}")""", "record V(int B);")], "V lacks the stored A"),
    };

    private static readonly Lazy<Assembly> Compiled = new(() => CompiledCode.Of(
        string.Concat(Changes.Values.Index().SelectMany(change => change.Item.Releases.Select((source, release) =>
            $"namespace C{change.Index}R{release} {{ {source} }}\n#nullable disable\n"))),
        OptimizationLevel.Release));

    public static TheoryData<string> Names => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_change_starts_or_is_refused_with_its_fix(string change)
    {
        Assert.All(
            TypesOf(change).SelectMany(CompiledCode.ContractsOf),
            contract => Assert.Equal(contract.Text, SchemaText.Write(SchemaText.Read(contract.Text).Single())));

        var refusal = CompiledCode.RefusalOf(TypesOf(change));

        if (Changes[change].Refusal is { } expected)
            Assert.Contains(expected, refusal, StringComparison.Ordinal);
        else
            Assert.Null(refusal);
    }

    [Theory]
    [InlineData("a new member without a default")]
    [InlineData("a new default that JSON does not use")]
    [InlineData("a wider number without a mark")]
    [InlineData("a member that moves and is renamed")]
    [InlineData("an inserted element of a tuple")]
    [InlineData("a removed member that is refused as unknown")]
    [InlineData("a member that becomes ignored")]
    [InlineData("a renamed collection")]
    public void A_change_is_refused_also_when_the_cluster_has_only_the_schemas_of_the_last_release(string change) =>
        Assert.NotNull(CompiledCode.RefusalOf(TypesOf(change), hasOnlySchemas: true));

    [Theory]
    [MemberData(nameof(Names))]
    public void A_safe_change_starts_after_the_last_release_and_so_does_each_type_that_has_served(string change)
    {
        var types = TypesOf(change);

        if (Changes[change].Refusal is null)
            Assert.Null(CompiledCode.RefusalOf(types, hasOnlySchemas: true));
        foreach (var served in types)
        {
            Assert.Null(CompiledCode.RefusalOf([.. types, served]));
            Assert.Null(CompiledCode.RefusalOf([.. types, served], hasOnlySchemas: true));
        }
    }

    [Fact]
    public void The_text_of_the_examples_stays_the_same()
    {
        var type = CompiledCode.Of("""
            record T(List<(string Item, int Cents)> Lines, [property: JsonPropertyName("n")] int Count = 1)
            {
                public string Host { get; init; } = Environment.MachineName;
                public int Twice => 2 * Count;
            }
            """).GetType("T")!;

        Assert.Equal(
            """
            paid: object = {"values":[{},null],"computed":["Twice"]}
              Host: String = {"values":["text19",null],"defaultVaries":true}
              Lines: list = {"values":[[{}],[],null],"tuple":["Item","Cents"]}
                item: object
                  Item1: String = {"values":["text53",null]}
                  Item2: Int32 = {"values":[54]}
              n: Int32 = {"values":[12],"default":1,"code":"Count"}

            """.ReplaceLineEndings("\n"),
            CompiledCode.ContractsOf(type)[0].TextWithExamples);
    }

    [Fact]
    public void A_member_with_a_converter_of_its_own_is_listed_as_not_compared() =>
        Assert.Equal("A (own-converter)", CompiledCode.ContractsOf(TypesOf("a converter")[1])[0].KeptFor("shop").NotCompared);

    [Fact]
    public void A_thin_client_may_have_a_narrower_number_than_the_nodes()
    {
        var releases = TypesOf("wider numbers").Select(CompiledCode.ContractsOf).ToList();

        Assert.Null(Contract.WhyMisread(releases[0], [releases[1][0].KeptFor("shop")], isReader: true));
    }

    [Fact]
    public void A_contract_that_would_not_fit_a_message_is_listed_as_too_large()
    {
        var values = string.Join(',', Enumerable.Range(0, 5_000).Select(number => $"Value{number}"));

        var contract = CompiledCode.ContractsOf(CompiledCode.Of($"enum T {{ {values} }}").GetType("T")!)[0];

        Assert.Equal("the whole value (too-large)", contract.KeptFor("shop").NotCompared);
    }

    [Fact]
    public void A_file_of_contracts_refuses_a_rename_and_takes_an_addition_only_by_an_update()
    {
        var file = Path.GetTempFileName();
        var names = CompiledCode.NamesOf(typeof(object));
        try
        {
            var types = TypesOf("a rename in two releases").Select(CompiledCode.ContractsOf).ToList();
            File.WriteAllText(file, types[0][0].Text);
            ContractFile.Verify(types[0], names, file, updates: true);
            ContractFile.Verify(types[0], names, file, updates: false);
            Assert.Contains("run 'dotnet test -e UPDATE_CONTRACTS=1'", FailureOf(types[1], updates: false), StringComparison.Ordinal);
            ContractFile.Verify(types[1], names, file, updates: true);
            var text = File.ReadAllText(file);
            var versions = $"{types[0][0].TextWithExamples}\n{types[1][0].TextWithExamples}";
            Assert.EndsWith($"cluster has it.\n\n{versions}", text, StringComparison.Ordinal);

            Assert.Contains("lacks the stored A", FailureOf(types[2], updates: true), StringComparison.Ordinal);
            Assert.Equal(text, File.ReadAllText(file));
            Assert.Contains("no type has the name 'paid' any more", FailureOf([], updates: true), StringComparison.Ordinal);

            File.WriteAllText(file, text.Replace("\n", " \r\n").Replace("  ", "\t").TrimEnd(), System.Text.Encoding.Unicode);
            ContractFile.Verify(types[1], names, file, updates: false);
            File.AppendAllText(file, "\n<<<<<<< HEAD", System.Text.Encoding.Unicode);
            Assert.Contains("line 10 is no part of a contract", FailureOf(types[1], updates: true), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }

        string FailureOf(List<Contract> own, bool updates) =>
            Assert.Throws<InvalidOperationException>(() => ContractFile.Verify(own, names, file, updates)).Message;
    }

    private static string Machine(string collection, string types = "") => $$"""
        class T : StateMachine<Command, int> { protected override int Apply(Command c) => {{collection}}.GetHashCode(); }
        record Command(int Count); {{types}}
        """;

    private static Type[] TypesOf(string change) =>
        [.. Changes[change].Releases.Select((_, release) =>
            Compiled.Value.GetType($"C{Changes.Keys.ToList().IndexOf(change)}R{release}.T")!)];
}
