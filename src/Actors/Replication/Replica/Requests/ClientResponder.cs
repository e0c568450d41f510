using System.Text;

namespace Actors.Replication;

/// <summary>Knows which clients wait for which entries, and makes and sends their replies. The protocol decides when.</summary>
internal sealed class ClientResponder(
    ReplicaContext context, Applier applier, QueryRunner queries, ReplicaMeter meter, WriteTraces traces, IClientRouting protocol)
{
    private readonly ReplicationEnvironment _environment = context.Environment;
    private readonly GroupSettings _settings = context.Settings;

    public PendingWrites Pending { get; } = new() { Budget = context.Environment.RequestBudget?.Uncommitted.Open(context.Settings.Id) };

    public RepeatedReads RepeatedReads { get; } = new();

    public AnswerBudget AnswerBudget { get; } = new();

    public ParkedReads Parked { get; } = new(context, queries);

    // ---- Writes ----

    /// <inheritdoc cref="PendingWrites.Add"/>
    public void Await(in PendingWrite write, bool isOrderedHere)
    {
        Pending.Add(write, isOrderedHere);
        meter.Queue(Pending.Count, Pending.Bytes);
    }

    /// <summary>Takes the write of a committed entry. Earlier writes are dropped, because other replicas have answered them.</summary>
    public bool TakePending(long index, out PendingWrite write)
    {
        while (Pending.TryTake(index, out write))
        {
            if (write.Kind is not RequestKind.Register)     // a new session is housekeeping
                meter.Committed(context.Now - write.At);
            meter.Queue(Pending.Count, Pending.Bytes);
            traces.Committed(write.Index);
            if (write.Index == index)
                return true;
        }

        return false;
    }

    /// <summary>Adds the result of an entry to the replies of its client, if one waits.</summary>
    public void CollectReply(LogEntry entry, Applied applied, Dictionary<string, List<Reply>> byClient)
    {
        if (!TakePending(entry.Index, out var pending))
            return;
        if (!byClient.TryGetValue(pending.ReplyTo, out var items))
            byClient.Add(pending.ReplyTo, items = []);
        var session = pending.Kind is RequestKind.Register ? applier.SessionOf(entry) : pending.Session;
        items.Add(new Reply(pending.Kind, pending.Sequence, session, 0, applied));
    }

    public Reply Refusal(Requests m, in Request request, Outcome outcome, string why)
    {
        if (outcome is Outcome.Overloaded)
            meter.Refused();
        return new Reply(request.Kind, request.Sequence, m.Session, 0, new Applied(outcome, default, 0, why));
    }

    // ---- Reads ----

    /// <summary>Runs a query on the applied state. If it would stall the group, it is parked when its reply is to be sent.</summary>
    public Reply ReadNow(Request request)
    {
        var reply = new Reply(request.Kind, request.Sequence, default, 0, AnswerBudget.Skipped);
        if (AnswerBudget.IsSpent)
            return reply;
        var start = context.Now;
        var result = Parked.RunIfQuick(request);
        RepeatedReads.Queried(start, context.Now);
        return result is { } answer
            ? reply with { Result = AnswerBudget.Count(answer, queries.WasOverdue) }
            : reply with { Unread = new(request) };
    }

    public void AnswerParked()
    {
        AnswerBudget.EndBatch([]);      // a chain's link may have spent it on answers that it has not sent
        foreach (var answers in Parked.TakeTurn(AnswerBudget).GroupBy(each => each.Parked.Client))
        {
            var replies = answers.Select(each => new Reply(each.Parked.Read.Kind, each.Parked.Read.Sequence, default, 0, each.Answer));
            SendReplies(answers.Key, 0, [.. replies.Select(Aged)]);
        }
    }

    public Reply ReadStale(Request request) => WithAge(ReadNow(request));

    /// <summary>Queries take time. So a stale read gets its age once more when all replies of its message are ready.</summary>
    public Reply Aged(Reply reply) => reply.Kind is RequestKind.StaleRead ? WithAge(reply) : reply;

    private Reply WithAge(Reply reply) => reply with { AgeMs = (long)Math.Ceiling(protocol.Age.TotalMilliseconds) };

    // ---- Messages to clients ----

    public void Redirect(string client, long number) => context.Reply(
        client, new Redirect(_settings.Id, _environment.Node, protocol.KnownLeader, number, protocol.IsCutOff) { Run = _environment.Run });

    public void SendReplies(IReadOnlyDictionary<string, List<Reply>> byClient)
    {
        foreach (var (client, items) in byClient)
            SendReplies(client, 0, items);
    }

    /// <summary>A reply to a read may be a page long, so the replies are split into messages that fit one frame.</summary>
    /// <param name="number">See <see cref="Replies"/>.</param>
    public void SendReplies(string client, long number, List<Reply> items)
    {
        ParkReads(client, items);
        AnswerBudget.EndBatch(items);
        for (var from = 0; from < items.Count;)
        {
            var count = CountFitting(items, from);
            var batch = count == items.Count ? items : items.GetRange(from, count);
            var message = new Replies(_settings.Id, _environment.Node, number, batch)
            {
                Run = _environment.Run,
                ReadsHere = protocol.ReadsHere,
                Readers = protocol.Readers,
                IsLossy = _settings.IsLossy,
                SyncsSlowly = context.SyncsSlowly,
            };
            LargeAnswer.Send(message, client, _environment.Peers, context.Actor.Parent);
            from += count;
        }
    }

    private void ParkReads(string client, List<Reply> items)
    {
        const string TooMany = "too many reads wait for the disk or for scans: try again, or give the node more memory";
        for (var i = 0; i < items.Count; i++)
        {
            if (items[i].Unread is { } read && !Parked.TryPark(client, read.Value))
                items[i] = items[i] with { Result = new Applied(Outcome.Overloaded, default, 0, TooMany), Unread = null };
        }
    }

    // The first reply counts at any size.
    private static int CountFitting(List<Reply> items, int from)
    {
        var bytes = SizeOf(items[from].Result);
        for (var next = from + 1; next < items.Count; next++)
        {
            bytes += SizeOf(items[next].Result);
            if (bytes > GroupSettings.MaxBatchBytes)
                return next - from;
        }

        return items.Count - from;
    }

    private static int SizeOf(Applied result) => result.Payload.Length + Encoding.UTF8.GetByteCount(result.Error.AsSpan()) + 64;
}
