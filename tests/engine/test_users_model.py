"""Random sequences of user, key, quorum and session commands, compared with a small model."""

from support.engine.state_machines import examples, run
from support.engine.users_model import UsersMachine


@examples(30)
def test_hsm_behaves_like_the_model(pristine_home, examples):
    run(lambda: UsersMachine(pristine_home), examples)
