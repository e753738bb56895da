using System.Diagnostics;
using Gossip.AspNetCore.Api;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Host.Server;

/// <summary>
/// Counts requests that Kestrel refuses itself, before the API sees them: heads that are too large,
/// too slow or malformed.
/// </summary>
internal sealed class RejectedRequestCounter(
    ApiRefusals refusals) : IObserver<KeyValuePair<string, object?>>
{
    private const string Event = "Microsoft.AspNetCore.Server.Kestrel.BadRequest";

    public static IDisposable Watch(IServiceProvider services, ApiRefusals refusals) =>
        services.GetRequiredService<DiagnosticListener>()
            .Subscribe(new RejectedRequestCounter(refusals), name => name == Event);

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Value is IFeatureCollection request
            && request.Get<IBadRequestExceptionFeature>()?.Error is BadHttpRequestException error)
        {
            refusals.CountOnce(request, LimitOf(error.StatusCode));
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private static ApiLimit LimitOf(int status) => status switch
    {
        StatusCodes.Status408RequestTimeout => ApiLimit.Slow,
        StatusCodes.Status413PayloadTooLarge => ApiLimit.BodyBytes,
        StatusCodes.Status414UriTooLong => ApiLimit.HeadBytes,
        StatusCodes.Status431RequestHeaderFieldsTooLarge => ApiLimit.HeadBytes,
        _ => ApiLimit.Malformed,
    };
}
