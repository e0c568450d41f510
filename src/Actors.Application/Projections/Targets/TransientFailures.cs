using System.Data.Common;
using System.Net.Sockets;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Persistence.Projections;

/// <summary>Knows the failures that say nothing about an event: time-outs, deadlocks and lost connections.</summary>
/// <remarks><see cref="DbException.IsTransient"/> misses many. The package references no driver, so it reads their codes by name.</remarks>
internal static class TransientFailures
{
    public static bool Include(Exception? failure) => failure switch
    {
        null => false,

        // These retries have no limit, and the handler's command may have no token.
        OperationFailedException call when call.Outcome.MayRetry(isIdempotent: false) => true,
        RequestMemoryFullException or EntityFailedException { IsTransient: true, NotApplied: true } => true,

        // The request of a plain Ask may have counted, and its entity may not recognize a repetition.
        AskTimeoutException timeout when timeout.Has(FailureMark.Repeatable) => true,
        DbException { IsTransient: true } => true,
        DbException { InnerException: TimeoutException or IOException or SocketException } => true,
        DbException error when HasTransientState(error) || HasTransientCode(error) => true,
        AggregateException several => several.InnerExceptions.Any(Include),
        _ => Include(failure.InnerException),
    };

    private static bool HasTransientState(DbException error) => error.SqlState
        is "40001" or "40P01"                           // a conflict or a deadlock
        or "57014" or "55P03" or "25P03" or "25P04";    // PostgreSQL's time-outs of statements, locks and transactions

    private static bool HasTransientCode(DbException error) => error.GetType().Namespace switch
    {
        "Microsoft.Data.SqlClient" or "System.Data.SqlClient" => IsTransientInSqlServer(CodeOf(error, "Number")),
        "MySqlConnector" or "MySql.Data.MySqlClient" => IsTransientInMySql(CodeOf(error, "Number")),
        "Microsoft.Data.Sqlite" => CodeOf(error, "SqliteErrorCode") is 5 or 6,      // busy or locked
        _ => false,
    };

    private static bool IsTransientInSqlServer(int? number) => number
        is -2 or 1222 or 8645                                       // a time-out of the command, for a lock or for memory
        or 1204 or 1205                                             // no more locks, or a deadlock
        or 3960 or 41301 or 41302 or 41305 or 41325                 // a conflict between snapshots
        or 64 or 121 or 233 or 596 or 10053 or 10054 or 10060       // the connection or its session has ended
        or 10928 or 10929 or 40197 or 40501 or 40613 or 49918;      // Azure SQL is busy, or fails over

    private static bool IsTransientInMySql(int? number) => number
        is -1 or 1969 or 3024       // a time-out of the command in MySqlConnector, MariaDB or MySQL
        or 1205 or 1213 or 3572     // a lock was not granted, or a deadlock
        or 1053 or 1317 or 1927;    // the server, the statement or the connection was stopped

    private static int? CodeOf(DbException error, string property) => error.GetType().GetProperty(property)?.GetValue(error) as int?;
}
