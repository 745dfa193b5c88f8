"""The command ``hsmbridge``, which also saves the observations of each test: a run's report has only their sum."""

import json
import os

from bridge.cli import main
from bridge.production.report_file import observations_as_json
from bridge.testing.servers.backlog import Backlog

take = Backlog.take


def take_and_save(backlog, test):
    observations = take(backlog, test)
    with open(os.environ["OBSERVATIONS_OF_TESTS"], "a") as file:
        print(json.dumps([test, observations_as_json(observations)]), file=file)
    return observations


if __name__ == "__main__":
    Backlog.take = take_and_save
    main()
