using System.Diagnostics;
using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;
using Actors.Typed;
using Actors.Typed.Messaging;

namespace Actors.Tests.BacklogTests;

/// <summary>Diaries with a handler. An effect such as <c>20 note paid</c> takes 20 s, and returns the command <c>note paid</c>.</summary>
public abstract class EffectStory : DiaryStory
{
    private protected List<Call> Calls { get; } = [];

    /// <summary>The effects that throw.</summary>
    private protected HashSet<string> Failing { get; } = [];

    /// <summary>The effects whose result is too large.</summary>
    private protected HashSet<string> Oversized { get; } = [];

    /// <summary>For the nodes that start later; null for no handler.</summary>
    private protected EffectSettings? Handler { get; set; } = new();

    private protected string Called => string.Join(", ", Calls.Select(call => call.Text));

    private protected void BeginWithHandlers(SimSettings? settings = null) =>
        Begin(settings ?? Diaries(), before: () => Cluster.Started += (member, _) => AddHandler(member));

    private protected void RestartAll()
    {
        Cluster.Members.ToList().ForEach(member => member.Start());
        Cluster.Wait(15);
    }

    /// <summary>The kinds of the rows in a new backup that have this text in their key.</summary>
    private protected List<string> RowsWith(string text) =>
    [
        .. from row in Bucket.RowsOf(Cluster.Await(BackUp()).Id)
           where row.Key.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0
           select $"{RowKeys.KindOf(row.Key.AsSpan(row.Part.Order?.SpaceLengthIn(row.Key) ?? 0))}",
    ];

    private protected void AddHandler(SimMember member)
    {
        if (Handler is null)
            return;
        var node = member.Node;
        foreach (var name in (string[])["diaries", "near", "chain"])
            node.AddEffectHandler(name, Handler, HandleAsync, Akka.Event.NoLogger.Instance);

        async Task<byte[]> HandleAsync(EffectOffer offer, CancellationToken cancellation)
        {
            var text = JsonCodec.Default.Decode<string>(offer.Value);
            var call = new Call(text, offer, member.Name.Value, Cluster.Simulation.Now, Activity.Current?.OperationName);
            Calls.Add(call);
            using var link = cancellation.Register(() => call.CancelledAt = Cluster.Simulation.Now);
            if (Failing.Contains(text))
                throw new InvalidOperationException("outer", new IOException("the card\nis declined"));
            var words = text.Split(' ', 2);
            if (double.TryParse(words[0], null, out var seconds))
                await Task.Delay(TimeSpan.FromSeconds(seconds), node.Time, CancellationToken.None).ConfigureAwait(false);
            if (Oversized.Contains(text))
                return new byte[EffectStep.MaxResultBytes + 1];
            return words is [_, var result] ? JsonCodec.Default.Encode(result) : [];
        }
    }

    private protected sealed record Call(string Text, EffectOffer Offer, string Node, TimeSpan At, string? Span)
    {
        public TimeSpan? CancelledAt { get; set; }
    }
}
