namespace Gossip.AspNetCore.Api;

/// <summary>
/// Sends the dashboard's page: static files inside the assembly, the same for everybody. They tell
/// nothing of the node, so they need no token.
/// </summary>
internal static class DashboardPage
{
    /// <summary>Path of the page below the API's address.</summary>
    public const string Path = "/dashboard/";

    /// <summary>
    /// Nothing from elsewhere, nothing inline, and no script that turns text into markup.
    /// </summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
        + "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'; trusted-types 'none'";

    private const string Index = "index.html";

    /// <summary>
    /// Leads from the bare address to the page. Relative, since it may be behind a path.
    /// </summary>
    public static Task RedirectAsync(HttpContext context)
    {
        // Without a trailing slash, a relative address replaces the last segment of the prefix.
        var prefix = context.Request.PathBase.ToUriComponent();
        context.Response.Redirect(context.Request.Path.HasValue
            ? Path[1..]
            : $"./{prefix[(prefix.LastIndexOf('/') + 1)..]}{Path}");
        return Task.CompletedTask;
    }

    /// <summary>Whether a path is that of the page, or one that redirects to it.</summary>
    public static bool IsEntrance(PathString path) =>
        path.Value is null or "" or "/" or "/dashboard" or Path;

    /// <summary>Sends the file that the path names; status 404 when there is none.</summary>
    public static async Task SendAsync(HttpContext context)
    {
        var file = context.Request.RouteValues["file"] as string;
        if (file is null && !context.Request.Path.Value!.EndsWith('/'))
        {
            await RedirectAsync(context);
            return;
        }

        file ??= Index;
        await using var content = typeof(DashboardPage).Assembly
            .GetManifestResourceStream($"dashboard/{file}");
        if (content is null || TypeOf(file) is not { } type)
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        context.Response.ContentType = type;
        context.Response.ContentLength = content.Length;
        context.Response.Headers.ContentSecurityPolicy = Policy;
        await content.CopyToAsync(context.Response.Body, context.RequestAborted);
    }

    private static string? TypeOf(string file) => System.IO.Path.GetExtension(file) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        _ => null,
    };
}
