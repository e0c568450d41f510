using System.Text.Json.Serialization;
using Actors.EntityRuntime;
using Actors.Typed;

namespace Actors.Application.Tests.Durable;

/// <summary>A handler's change of the state is found also where JSON does not show it.</summary>
public sealed class HiddenStateTests
{
    private static readonly Dictionary<string, (object State, Action<object> Change)> Changes = new()
    {
        ["private field"] = (new Hiding(), state => ((Hiding)state).Count()),
        ["ignored member"] = (new Hiding(), state => ((Hiding)state).Ignored++),
        ["getter that throws"] = (new Averaging(), state => ((Averaging)state).Cents++),
        ["number that JSON lacks"] = (new Averaging { All = [double.NaN] }, state => ((Averaging)state).All.Add(1)),
    };

    public static TheoryData<string> Kinds => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_change_that_JSON_does_not_show_is_refused(string kind)
    {
        var (state, change) = Changes[kind];
        var check = Begin(state);
        check.RequireUnchanged(state);

        change(state);

        Assert.Contains("has changed State itself", Assert.Throws<InvalidOperationException>(() => check.RequireUnchanged(state)).Message);
        Assert.False(check.IsUnchanged(state));
    }

    [Fact]
    public void A_cache_that_is_filled_or_marked_is_no_change()
    {
        var state = new Hiding();
        var check = Begin(state);

        _ = state.Text();
        state.Cache++;

        check.RequireUnchanged(state);
        Assert.True(check.IsUnchanged(state));
    }

    private static MutationCheck Begin(object state)
    {
        var type = state.GetType();
        var check = new MutationCheck(new StateType(type), new DataFields(typeof(object), type), StateJson.Default, new ComparisonBudget());
        check.BeginTurn(state);
        return check;
    }

    private sealed class Hiding
    {
        private int _count;
        private string? _text;

        [JsonIgnore]
        public int Ignored { get; set; }

        [Derived, JsonIgnore]
        public int Cache { get; set; }

        public void Count() => _count++;

        public string Text() => _text ??= $"{_count}";
    }

    private sealed class Averaging
    {
        public long Cents { get; set; }

        public List<double> All { get; set; } = [];

        public double Mean => All.Average();
    }
}
