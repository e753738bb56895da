using Microsoft.Playwright;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>A test that needs a browser; skipped where there is none.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute() => Skip = Browser.Executable is null
        ? "There is no Chromium: install one (Debian: apt-get install chromium), or name it in "
            + "the variable CHROMIUM."
        : null;
}

/// <summary>The machine's own Chromium, without a window. Playwright brings none along.</summary>
public sealed class Browser : IAsyncLifetime
{
    private static readonly string[] Names = ["chromium", "chromium-browser", "google-chrome"];

    /// <summary>Playwright's default of 30 seconds is too short for a busy machine.</summary>
    private static readonly float TimeoutMilliseconds =
        (float)GossipProcess.Deadline.TotalMilliseconds;

    private IPlaywright? _playwright;
    private IBrowser? _browser;
    private IPage? _page;

    public static string? Executable { get; } =
        Environment.GetEnvironmentVariable("CHROMIUM")
        ?? (from name in Names
            from folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            let path = Path.Combine(folder, name)
            where File.Exists(path)
            select path).FirstOrDefault();

    public async Task InitializeAsync()
    {
        if (Executable is not null)
        {
            Assertions.SetDefaultExpectTimeout(TimeoutMilliseconds);
            _playwright = await Playwright.CreateAsync();
            _browser = await _playwright.Chromium.LaunchAsync(
                new() { ExecutablePath = Executable, Timeout = TimeoutMilliseconds });
        }
    }

    /// <summary>
    /// Opens an address as somebody who has never been there. It closes the previous page, which
    /// would otherwise use the processor to reconnect to a node that has stopped.
    /// </summary>
    public async Task<IPage> OpenAsync(string address, ColorScheme colors = ColorScheme.Light)
    {
        await (_page?.CloseAsync() ?? Task.CompletedTask);
        _page = await _browser!.NewPageAsync(new()
        {
            ColorScheme = colors,

            // The tests create their own certificates.
            IgnoreHTTPSErrors = true,
            ViewportSize = new() { Width = 1280, Height = 1000 },
        });
        _page.SetDefaultTimeout(TimeoutMilliseconds);
        await _page.GotoAsync(address);
        return _page;
    }

    public async Task DisposeAsync()
    {
        await (_browser?.CloseAsync() ?? Task.CompletedTask);
        _playwright?.Dispose();
    }
}
