using Gossip.AspNetCore.Contracts;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore.Api;

/// <summary>Limits and checks at which the API refuses a request or a connection.</summary>
internal enum ApiLimit
{
    /// <summary>All connections are in use, and none can be evicted.</summary>
    Connections,

    /// <summary>A connection without an authorized request was evicted for a new one.</summary>
    ConnectionsIdle,

    /// <summary>A connection that had sent no request yet was evicted for a new one.</summary>
    ConnectionsWaiting,
    ConnectionsPerAddress,
    Rate,
    HeadBytes,
    BodyBytes,

    /// <summary>Bytes of all request bodies together.</summary>
    Bodies,

    /// <summary>A head, a body or a handshake that took too long.</summary>
    Slow,
    Malformed,
    Host,
    Origin,
    Token,
    Scope,
}

/// <summary>Counts refusals by limit, for <c>gossip status</c>.</summary>
internal sealed class ApiRefusals
{
    private readonly long[] _counts = new long[Enum.GetValues<ApiLimit>().Length];

    /// <summary>Refusals by the name of their counter, as <c>api.rejected.rate</c>.</summary>
    public IEnumerable<KeyValuePair<string, long>> Counters => All.Select(limit =>
        KeyValuePair.Create($"api.rejected.{limit.Key}", limit.Value));

    /// <summary>Refusals by the limit's name, as <c>body-bytes</c>.</summary>
    public IEnumerable<KeyValuePair<string, long>> All => Enum.GetValues<ApiLimit>()
        .Select(limit => KeyValuePair.Create(
            ApiJson.NameOf(limit), Of(limit)));

    public long Of(ApiLimit limit) => Interlocked.Read(ref _counts[(int)limit]);

    public void Count(ApiLimit limit) => Interlocked.Increment(ref _counts[(int)limit]);

    /// <summary>Counts a request once, though the API and Kestrel may both refuse it.</summary>
    public void CountOnce(IFeatureCollection request, ApiLimit limit)
    {
        if (request.Get<Counted>() is null)
        {
            request.Set(new Counted());
            Count(limit);
        }
    }

    /// <summary>Counts a refusal and returns the exception to throw.</summary>
    public ApiException Refuse(ApiLimit limit, int status, string code, string message)
    {
        Count(limit);
        return new(status, code, message);
    }

    private sealed class Counted;
}
