using Actors.Membership;
using Actors.Replication;
using Actors.Wire;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Hosting.Joining;

/// <summary>The base of the messages between the <see cref="ClusterJoin"/> actors.</summary>
/// <param name="From">The sender.</param>
/// <param name="Asked">When the question was asked, by the clock of the node that asked it.</param>
internal abstract record JoinMessage(NodeId From, TimeSpan Asked);

/// <summary>Node → node: which Akka cluster are you in?</summary>
/// <param name="From">The sender.</param>
/// <param name="Asked">When.</param>
/// <param name="IsCandidate">True when the sender wants to found a cluster and asks for a vote.</param>
internal sealed record JoinQuestion(NodeId From, TimeSpan Asked, bool IsCandidate) : JoinMessage(From, Asked);

/// <summary>The answer to a <see cref="JoinQuestion"/>.</summary>
/// <param name="From">The sender.</param>
/// <param name="Asked">As in the question.</param>
/// <param name="Cluster">The id of the sender's cluster. It is the same on all its members. Empty when the sender is in no cluster.</param>
/// <param name="IsVote">True for a vote: the sender is in no cluster, and votes for no other candidate for the next <see cref="ClusterFounding.VoteLasts"/>.</param>
internal sealed record JoinAnswer(NodeId From, TimeSpan Asked, string Cluster, bool IsVote) : JoinMessage(From, Asked);

/// <summary>Connects the byte layout of <see cref="JoinMessage"/> to Akka. The manifest is a letter. The fields follow in the order of their record.</summary>
/// <remarks>As in the replication protocol: every length is checked before anything is allocated, unknown later fields are ignored, and nothing is polymorphic.</remarks>
internal sealed class JoinSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>Akka 1.6 uses the ids up to 80. Ids from 1000 on are free for libraries.</summary>
    public override int Identifier => 1643;

    public override string Manifest(object o) => o switch
    {
        JoinQuestion => "Q",
        JoinAnswer => "a",
        _ => throw new ArgumentException($"no codec for {o.GetType().Name}"),
    };

    public override byte[] ToBinary(object obj)
    {
        var message = (JoinMessage)obj;
        var w = new ByteWriter();
        w.Text(message.From.Value);
        w.Int64(message.Asked.Ticks);
        if (message is JoinAnswer answer)
        {
            w.Text(answer.Cluster);
            w.Bool(answer.IsVote);
        }
        else
        {
            w.Bool(((JoinQuestion)message).IsCandidate);
        }

        return w.ToArray();
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        var r = new ByteReader(bytes);
        var (from, asked) = (Fields.ReadNode(ref r), new TimeSpan(r.Int64()));
        return manifest switch
        {
            "Q" => new JoinQuestion(from, asked, r.Bool()),
            "a" => new JoinAnswer(from, asked, r.Text(), r.Bool()),
            _ => throw new MalformedException($"'{manifest}' is not a message between joining nodes"),
        };
    }
}
