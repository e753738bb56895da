using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;

namespace Gossip.Host.Server;

/// <summary>
/// Limits the memory that request bodies take together. A request reserves its bytes before the
/// first one is read, until it ends.
/// </summary>
internal sealed class RequestBodyBudget(ApiSettings settings, ApiRefusals refusals)
{
    private long _taken;

    public async Task Guard(HttpContext context, RequestDelegate next)
    {
        var bytes = Announced(context);
        if (Interlocked.Add(ref _taken, bytes) > settings.BodiesBytesMax)
        {
            Interlocked.Add(ref _taken, -bytes);
            context.Response.Headers.RetryAfter = "1";
            throw refusals.Refuse(ApiLimit.Bodies,
                StatusCodes.Status503ServiceUnavailable, "bodies-full",
                $"The requests in progress exceed the limit of {settings.BodiesBytesMax} bytes. "
                + "Try again in 1 s, or raise gossip.http.bodies-bytes-max.");
        }

        try
        {
            await next(context);
        }
        finally
        {
            Interlocked.Add(ref _taken, -bytes);
        }
    }

    /// <summary>Bytes to reserve; without a Content-Length, the most that is allowed.</summary>
    private long Announced(HttpContext context) =>
        RequestBody.IsExpected(context)
            ? Math.Min(context.Request.ContentLength ?? long.MaxValue, settings.BodyBytesMax)
            : 0;
}
