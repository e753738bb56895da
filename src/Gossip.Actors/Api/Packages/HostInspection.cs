using System.Reflection;

namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Recognizes a tool that runs an application only to read its routes or its model. A node would
/// then take a seat and handle real messages during a build.
/// </summary>
internal static class HostInspection
{
    /// <summary>
    /// The generators of OpenAPI documents of ASP.NET Core, Swashbuckle and NSwag, and the tools of
    /// EF Core, load the application into their own process. Microsoft documents this test in
    /// "Generate OpenAPI documents". A test runner, as of WebApplicationFactory, does not match.
    /// </summary>
    public static bool IsActive { get; } = Assembly.GetEntryAssembly()?.GetName().Name
        is "GetDocument.Insider" or "dotnet-swagger" or "NSwag.AspNetCore.Launcher" or "ef"
        or "efbundle";
}
