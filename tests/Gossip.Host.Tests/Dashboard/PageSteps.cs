using Gossip.Tests.Nodes;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>The steps that the tests in a browser share.</summary>
internal static class PageSteps
{
    public static Task SaysAsync(IPage page, string sentence) =>
        Expect(page.Locator("h1")).ToHaveTextAsync(sentence);

    public static Task ClickAsync(IPage page, string button) =>
        page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

    public static Task FollowAsync(ILocator area, string link) =>
        area.GetByRole(AriaRole.Link, new() { Name = link, Exact = true }).First.ClickAsync();

    public static async Task FindAsync(IPage page, string text)
    {
        await page.Locator("#find input").FillAsync(text);
        await page.Locator("#find input").PressAsync("Enter");
    }

    public static async Task SignInAsync(IPage page, string token)
    {
        await page.GetByLabel("Token").FillAsync(token);
        await ClickAsync(page, "Sign in");
    }

    /// <summary>
    /// Checks that neither the page nor a dialog scrolls sideways, on a phone and on a desktop. If
    /// the variable SCREENSHOTS names a folder, it also saves a picture of each.
    /// </summary>
    public static async Task FitsAsync(IPage page, string name)
    {
        foreach (var width in new[] { 375, 1280 })
        {
            await page.SetViewportSizeAsync(width, 1000);
            await Cluster.UntilAsync(
                () => page.EvaluateAsync<bool>("""
                    [...document.querySelectorAll('html, dialog[open], dialog[open] .content')]
                      .every(box => box.scrollWidth <= box.clientWidth)
                    """),
                () => $"the view {name} is wider than {width} pixels");
            if (Environment.GetEnvironmentVariable("SCREENSHOTS") is { } folder)
            {
                await page.ScreenshotAsync(new()
                {
                    Path = Path.Combine(folder, $"{name}-{width}.png"),
                    FullPage = await page.Locator("dialog[open]").CountAsync() == 0,
                });
            }
        }
    }

    /// <summary>Collects errors, violations of the policy, and requests to elsewhere.</summary>
    public static List<string> Watch(IPage page, string address)
    {
        var problems = new List<string>();
        page.Console += (_, line) => problems.Add($"{line.Location}: {line.Text}");
        page.PageError += (_, error) => problems.Add(error);
        page.Request += (_, request) =>
        {
            if (!request.Url.StartsWith(address, StringComparison.Ordinal))
            {
                problems.Add(request.Url);
            }
        };
        return problems;
    }
}
